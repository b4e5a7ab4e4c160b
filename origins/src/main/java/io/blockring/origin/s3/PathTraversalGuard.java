package io.blockring.origin.s3;

import io.blockring.client.names.ObjectName;
import java.util.List;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;

/**
 * Stops each request whose key, prefix or version id has a segment {@code ..}. Stores on file
 * systems resolve that segment, so a reader could leave its paths, the volume and the bucket. The
 * reads of all ports pass here.
 */
final class PathTraversalGuard implements ExecutionInterceptor {
  /** A store only compares the marker of a listing, and a listing must get past every key. */
  private static final List<String> FIELDS = List.of("Key", "Prefix", "VersionId");

  /** The request was not sent. */
  static final class Refusal extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private Refusal(String field) {
      super(field + " has a segment '..', which some stores resolve to another key");
    }
  }

  @Override
  public void beforeExecution(Context.BeforeExecution context, ExecutionAttributes attributes) {
    for (String field : FIELDS) {
      String value = context.request().getValueForField(field, String.class).orElse("");
      if (ObjectName.hasParentSegment(value)) {
        throw new Refusal(field);
      }
    }
  }
}
