package io.blockring.mount.staging.wrong;

/** The rule of order sees only needs among the classes that it checks, so one is planted here. */
public record PartOfStaging() {}
