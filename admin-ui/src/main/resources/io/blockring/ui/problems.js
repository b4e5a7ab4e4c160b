// What is wrong and what to do about it: one row for each cause, however many volumes or nodes it hits.

import { startRepair } from './actions.js';
import { h, keyed, pill, showPill, text, withCommands } from './dom.js';
import { names, words } from './format.js';
import { nodeLink } from './nodes.js';

const SHOWN_SUBJECTS = 3;
const MISSES_FAIL = 'Files that are not cached cannot be read. ';
const CHECK_DISK = 'Check `dmesg` and `smartctl` there. The node uses the disk again as soon as it works.';

// For each code of the status: what happened, what to do, and the page that says more.
const CAUSES = {
  bucket_unreachable: ['The bucket does not answer', MISSES_FAIL + 'Check the network and the provider’s status. No restart is needed.', 'outage'],
  bucket_credentials: ['The bucket refuses the credentials', MISSES_FAIL + 'Renew the credentials where the volume takes them from.', 'outage'],
  bucket_throttling: ['The bucket throttles requests', 'Files that are not cached come slowly. Pause warm-ups, or ask the provider for a higher limit.', 'outage'],
  own_bucket_down: ['A mirror’s own bucket fails', 'Misses come from the source region. Repair that bucket or the way to it.'],
  mirror_failing: ['A mirror cannot copy', 'Mend the error that the details name. The mirror tries again by itself.'],
  budget_spent: ['Today’s bytes from the bucket are spent', MISSES_FAIL + 'Raise `budget.bytesPerDay`, or wait until 00:00 UTC.'],
  checks_over_budget: ['Readers wait for names', 'Raise the volume’s `checksPerSecond`, or warm the folder up with `--freshness 1h`.', 'warmup'],
  volume_bypassed: ['An operator has switched the cache off', 'All reads go to the bucket. End that with `cachectl bypass`.'],
  volume_not_open: ['A declared volume cannot be opened', 'Mend the setting that the details name. The nodes try again every 5 s.'],
  volume_shadowed: ['A node’s own settings hide a declared volume', 'Take the volume out of that node’s settings.'],
  node_away: ['A node is away', 'Other nodes serve its readers. Start it again on the same disks, and it returns with its blocks.'],
  node_gone: ['A node has been away for too long', 'Start it again. If it will not return, open it here and remove it.'],
  node_slow: ['A node is slow', 'Check its CPU, disks and network. Isolate it to keep readers away.'],
  node_isolated: ['An operator has isolated a node', 'Readmit it when it is well again.'],
  repair_held: ['Many nodes vanished at once', 'Check their power and network. Start the repair only if they are lost.'],
  peers_unreachable: ['Other servers have never answered', 'Check the firewalls, `cluster.join`, `cluster.name` and the certificates.'],
  no_owners: ['No node has weight', 'All reads go to the bucket. Undrain a node, or give one a weight.'],
  no_quorum: ['Too few nodes vote on writes', 'Bring the missing nodes back, or remove those that are lost.'],
  keys_outdated: ['A node still uses its old keys', 'Mend its `keys.yaml`. The node’s log names the mistake.'],
  pool_full: ['Requests wait for their turn', 'Slow down the client that the details name, or spread readers over more nodes.'],
  reads_failing: ['Reads fail', 'The details have the last error. Run the doctor under Diagnose if it goes on.'],
  mount_failing: ['A mount gave a program an error', 'The details have the last error, and the mount’s log on that host has all.'],
  mount_commits_failed: ['Saved files have not reached the bucket', 'Run `cachectl journal DIRECTORY` on that host. If the host is lost, run `cachectl forget-unsaved HOST`.'],
  disk_full: ['A disk is full', 'Free space on its file system, or lower the disk’s `budget`.'],
  disk_read_only: ['A disk takes no new blocks', CHECK_DISK],
  disk_suspect: ['A disk fails reads', CHECK_DISK],
  disk_down: ['A disk is out of use', CHECK_DISK],
  warm_set_does_not_fit: ['A warm-up does not fit', 'Add disks or nodes, or warm up fewer files.', 'warmup'],
  warm_set_incomplete: ['A warm-up is incomplete', 'Mend the failure on its card, and run it again.', 'warmup'],
};
// A problem on the left joins the row of the one on the right, if that is there.
const PART_OF = { own_bucket_down: 'bucket_unreachable', node_away: 'repair_held', node_gone: 'repair_held' };

const isNoticed = problem => problem.severity === 'readers_affected';

// The causes that readers notice come first.
export function causes(problems) {
  const rowOf = ({ code }) => (problems.some(other => other.code === PART_OF[code]) ? PART_OF[code] : code);
  return [...Map.groupBy(problems, rowOf)]
    .map(([code, parts]) => ({ code, parts, isNoticed: parts.some(isNoticed) }))
    .sort((a, b) => b.isNoticed - a.isNoticed);
}

function reportRow() {
  const element = h('li');
  return {
    element,
    update({ subject, message, nodes }) {
      const others = nodes.filter(node => node !== subject);
      text(element, subject + ': ' + message + (others.length ? '; seen by ' + names(others) : ''));
    },
  };
}

export function causeRow({ code }, getNodes) {
  // A node of a later version may know more codes.
  const [title, nextStep, page = 'runbook'] = CAUSES[code] || [words(code), 'The details say more.'];
  const [badge, subjects, more, reports] = [pill(), h('span', { class: 'subjects' }), h('span'), h('ul', { class: 'failures' })];
  const repair = code === 'repair_held' ? h('button', { type: 'button', text: 'Repair…', onclick: () => startRepair(getNodes()) }) : null;

  function subjectLink(subject) {
    let name = subject;
    if (code.startsWith('warm_set_')) name = h('a', { href: '#/warmups', text: subject });
    else if (getNodes().some(node => node.id === subject)) name = nodeLink(subject);
    return { element: h('span', { class: 'problem-subject' }, name), update() {} };
  }

  const element = h('li', { class: 'card cause', 'data-cause': code },
    h('div', { class: 'task-head' }, h('h2', {}, title + ': ', subjects, more), badge, repair),
    h('p', {}, withCommands(nextStep), ' ', h('a', { href: page + '.md', target: '_blank', text: 'Read more' })),
    h('details', {}, h('summary', { text: 'Details' }), reports));
  return {
    element,
    update(now) {
      element.dataset.tone = now.isNoticed ? 'bad' : 'warn';
      showPill(badge, now.isNoticed ? 'readers affected' : 'degraded', element.dataset.tone);
      const all = [...new Set(now.parts.map(part => part.subject))];
      keyed(subjects, all.slice(0, SHOWN_SUBJECTS), subject => subject, subjectLink);
      text(more, all.length > SHOWN_SUBJECTS ? ' and ' + (all.length - SHOWN_SUBJECTS) + ' more' : '');
      keyed(reports, now.parts, part => part.code + ' ' + part.subject, reportRow);
    },
  };
}
