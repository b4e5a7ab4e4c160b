package io.blockring.mutants;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.pitest.mutationtest.build.InterceptorParameters;
import org.pitest.mutationtest.build.InterceptorType;
import org.pitest.mutationtest.build.ProjectMutationInterceptor;
import org.pitest.mutationtest.build.ProjectMutationInterceptorFactory;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.plugin.Feature;

/**
 * A plugin that lets PIT try only a random sample of its mutants, by the system properties {@code
 * seed} and {@code count}. A mutant that no test reaches is as likely as any other.
 */
public final class Sample implements ProjectMutationInterceptorFactory, ProjectMutationInterceptor {

  @Override
  public Collection<MutationDetails> intercept(Collection<MutationDetails> mutants) {
    List<MutationDetails> all = new ArrayList<>(mutants);
    all.sort(Comparator.comparing(MutationDetails::getId));
    Collections.shuffle(all, new Random(Long.getLong("seed")));
    System.out.println("mutants in all: " + all.size());
    return all.subList(0, Math.min(all.size(), Integer.getInteger("count")));
  }

  @Override
  public InterceptorType type() {
    return InterceptorType.REPORT; // This type comes after all filters.
  }

  @Override
  public ProjectMutationInterceptor createInterceptor(InterceptorParameters parameters) {
    return this;
  }

  @Override
  public Feature provides() {
    return Feature.named("sample").withOnByDefault(true);
  }

  @Override
  public String description() {
    return "A seeded sample of the mutants";
  }
}
