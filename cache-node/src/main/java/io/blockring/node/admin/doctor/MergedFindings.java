package io.blockring.node.admin.doctor;

import io.blockring.wire.v1.Finding;
import io.blockring.wire.v1.Finding.Severity;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Makes one finding of the equal findings of many nodes. Safe for many threads. */
final class MergedFindings {
  private record Key(Severity severity, String code, String subject) {}

  private record Group(
      SortedMap<String, String> messageByNode, Set<String> targets, String remedy) {}

  private final Map<Key, Group> groups =
      new TreeMap<>(
          Comparator.comparing(Key::severity)
              .reversed()
              .thenComparing(Key::code)
              .thenComparing(Key::subject));

  synchronized void add(String node, Finding finding) {
    Key key = new Key(finding.getSeverity(), finding.getCode(), finding.getSubject());
    Group group =
        groups.computeIfAbsent(
            key, _ -> new Group(new TreeMap<>(), new HashSet<>(), finding.getRemedy()));
    group.messageByNode.putIfAbsent(node, finding.getMessage());
    group.targets.addAll(finding.getTargetsList());
  }

  synchronized List<Finding> worstFirst() {
    return groups.entrySet().stream().map(one -> merged(one.getKey(), one.getValue())).toList();
  }

  private static Finding merged(Key key, Group group) {
    return Finding.newBuilder()
        .setSeverity(key.severity)
        .setCode(key.code)
        .setSubject(key.subject)
        .setMessage(group.messageByNode.firstEntry().getValue())
        .setRemedy(group.remedy)
        .addAllNodes(group.messageByNode.keySet())
        .addAllTargets(new TreeSet<>(group.targets))
        .build();
  }
}
