package io.blockring.origin.s3;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.core.retry.ClockSkew;
import software.amazon.awssdk.http.SdkHttpResponse;

/**
 * The time with which relayed writes are signed. It follows the bucket's clock once a refusal has
 * shown that ours is wrong, as the SDK does for reads. The refusals of reads set it too. Safe for
 * many threads.
 */
final class BucketClock implements ExecutionInterceptor {
  private volatile Clock clock = Clock.systemUTC();

  Clock get() {
    return clock;
  }

  @Override
  public void afterTransmission(Context.AfterTransmission context, ExecutionAttributes attributes) {
    learn(context.httpResponse(), clock);
  }

  /** Returns whether the answer refuses a request that was signed by a wrong clock. */
  boolean learn(SdkHttpResponse answer, Clock signedBy) {
    long theirs = answer.statusCode() == 403 ? S3Identities.epochMillis(answer, "Date") : 0;
    if (theirs == 0 || !ClockSkew.isClockSkewed(signedBy.instant(), Instant.ofEpochMilli(theirs))) {
      return false;
    }
    clock = Clock.offset(Clock.systemUTC(), Duration.ofMillis(theirs - System.currentTimeMillis()));
    return true;
  }
}
