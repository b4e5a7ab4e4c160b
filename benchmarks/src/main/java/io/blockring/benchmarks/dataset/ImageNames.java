package io.blockring.benchmarks.dataset;

import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.SampleFile;
import java.util.Iterator;
import java.util.stream.IntStream;

/**
 * Files of 10 KiB with names like those of a data set of images, in key order. Nothing is kept: a
 * name is computed from its index, and an index is found by binary search.
 *
 * @param parent the folder of the folders, with its slash
 * @param numbers how many numbers the names are made of, at most 100,000,000
 * @param perFolder how many of the numbers belong to one folder
 * @param step only each number that is a multiple of it has a file
 */
record ImageNames(String parent, int numbers, int perFolder, int step)
    implements GeneratedBucket.Contents {
  static final int BYTES = 10 * 1024;

  private static final int PAGE = 1000;
  private static final int DIGITS = 8;

  ImageNames(int count, int perFolder) {
    this("train/", count, perFolder, 1);
  }

  /** Returns about this many of the files, spread evenly over all of them. */
  ImageNames thinnedTo(int count) {
    return new ImageNames(parent, numbers, perFolder, Math.max(1, numbers / count));
  }

  int count() {
    return Math.ceilDiv(numbers, step);
  }

  /** Returns the requests of one listing, folder by folder, from the bucket's root on. */
  long pages() {
    long folders = Math.ceilDiv(numbers, perFolder);
    long above = parent.chars().filter(letter -> letter == '/').count();
    return above + Math.ceilDiv(folders, PAGE) + folders * Math.ceilDiv(perFolder / step, PAGE);
  }

  SampleFile file(int index) {
    return SampleFile.ofBytes(key(index), BYTES, 1);
  }

  @Override
  public Iterator<SampleFile> from(String key) {
    int low = 0;
    int high = count();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (key(middle).compareTo(key) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return IntStream.range(low, count()).mapToObj(this::file).iterator();
  }

  private String key(int index) {
    int number = index * step;
    String folder = padded(number / perFolder);
    return parent + "n" + folder + "/n" + folder + "_" + padded(number) + ".jpg";
  }

  private static String padded(int value) {
    String text = Integer.toString(value);
    return "0".repeat(DIGITS - text.length()) + text;
  }
}
