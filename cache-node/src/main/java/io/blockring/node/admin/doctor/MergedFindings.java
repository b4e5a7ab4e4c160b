package io.blockring.node.admin.doctor;

import io.blockring.wire.v1.Finding;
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
  private record Group(SortedMap<String, String> messageByNode, Set<String> targets) {}

  private final Map<Finding, Group> groups =
      new TreeMap<>(
          Comparator.comparing(Finding::getSeverity)
              .reversed()
              .thenComparing(Finding::getCode)
              .thenComparing(Finding::getSubject));

  synchronized void add(String node, Finding finding) {
    Group group = groups.computeIfAbsent(finding, _ -> new Group(new TreeMap<>(), new HashSet<>()));
    group.messageByNode.putIfAbsent(node, finding.getMessage());
    group.targets.addAll(finding.getTargetsList());
  }

  synchronized List<Finding> worstFirst() {
    return groups.entrySet().stream().map(one -> merged(one.getKey(), one.getValue())).toList();
  }

  private static Finding merged(Finding first, Group group) {
    return first.toBuilder()
        .setMessage(group.messageByNode.firstEntry().getValue())
        .addAllNodes(group.messageByNode.keySet())
        .clearTargets()
        .addAllTargets(new TreeSet<>(group.targets))
        .build();
  }
}
