package io.blockring.node.admin.api;

import io.blockring.client.names.ListPage;
import java.util.ArrayList;
import java.util.List;

/** The bytes of one object that stand for a directory when its residency is estimated. */
record ByteSample(String key, List<Long> offsets) {
  /** Offsets of all objects together. */
  static final int COUNT = 100;

  /** Spreads the offsets evenly over all bytes. Empty when the objects have no bytes. */
  static List<ByteSample> of(List<ListPage.Entry> objects) {
    double step = (double) objects.stream().mapToLong(ListPage.Entry::size).sum() / COUNT;
    List<ByteSample> samples = new ArrayList<>();
    double next = step / 2;
    for (ListPage.Entry object : objects) {
      List<Long> offsets = new ArrayList<>();
      for (; next < object.size(); next += step) {
        offsets.add((long) next);
      }
      next -= object.size();
      if (!offsets.isEmpty()) {
        samples.add(new ByteSample(object.name(), offsets));
      }
    }
    return samples;
  }
}
