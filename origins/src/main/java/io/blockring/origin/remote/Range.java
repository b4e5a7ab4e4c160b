package io.blockring.origin.remote;

/**
 * The bytes that one GET asks for.
 *
 * @param object the method and the object's address, for messages
 */
public record Range(String object, long offset, int length) {
  /** Returns the value of the header Range. */
  public String header() {
    return "bytes=" + offset + "-" + (offset + length - 1);
  }

  Range after(int bytes) {
    return new Range(object, offset + bytes, length - bytes);
  }

  @Override
  public String toString() {
    return object + " bytes " + offset + "+" + length;
  }
}
