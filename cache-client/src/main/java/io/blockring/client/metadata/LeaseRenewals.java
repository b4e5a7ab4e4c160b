package io.blockring.client.metadata;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.metadata.PageCopies.Copy;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.wire.v1.PageData;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Renews the leases of the copies in use before they end, many with one call, so that a shuffled
 * read asks nobody for its name. A page whose facts are unchanged comes back without them. Nothing
 * depends on a renewal: when a lease ends, the next reader asks the owner.
 */
record LeaseRenewals(
    PageCopies copies,
    OwnerCalls calls,
    MetadataClient.Owners owners,
    Function<Folder, NavigableSet<String>> splits,
    LongSupplier nanoTime) {
  private static final int MAX_CONCURRENT = 32;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** A node takes requests of up to 32 KiB from a reader. */
  private static final int MAX_BATCH_BYTES = 16 << 10;

  /** A copy, and the request for its next lease. */
  private record Renewal(Copy copy, PageRequest request) {}

  private record Batch(Routes.Member owner, List<Renewal> renewals) {}

  /** Returns when the owners of all leases that end soon have answered or failed. */
  void renewDue() throws InterruptedException {
    Map<Routes.Member, List<Renewal>> byOwner = new HashMap<>();
    for (Copy copy : copies.dueForRenewal(nanoTime.getAsLong())) {
      Folder folder = copy.page.folder();
      NavigableSet<String> known = splits.apply(folder);
      PageRequest request =
          PageRequest.newBuilder()
              .setNeed(PageRequest.Need.RENEWAL)
              .setVolumeId(copy.page.data().getVolumeId())
              .setVolumeName(copy.terms().getVolumeName())
              .setFolder(folder.prefix())
              .setName(copy.usedName)
              .setNamesUsed(copy.namesUsed())
              .setSplits(known.size())
              .setFactsTag(copy.page.data().getFactsTag())
              .build();
      calls.candidates(Shard.of(folder, known, request.getName())).stream()
          .findFirst()
          .map(owner -> byOwner.computeIfAbsent(owner, first -> new ArrayList<>()))
          .ifPresent(renewals -> renewals.add(new Renewal(copy, request)));
    }
    List<Batch> batches = new ArrayList<>();
    byOwner.forEach((owner, renewals) -> cut(owner, renewals, batches));
    BoundedThreads.forEach(MAX_CONCURRENT, batches, this::renew);
  }

  private static void cut(Routes.Member owner, List<Renewal> renewals, List<Batch> batches) {
    List<Renewal> some = new ArrayList<>();
    int bytes = 0;
    for (Renewal renewal : renewals) {
      if (some.size() == MetadataClient.MAX_RENEWALS || bytes > MAX_BATCH_BYTES) {
        batches.add(new Batch(owner, some));
        some = new ArrayList<>();
        bytes = 0;
      }
      some.add(renewal);
      bytes += renewal.request().getSerializedSize();
    }
    batches.add(new Batch(owner, some));
  }

  private void renew(Batch batch) {
    if (!calls.mayAsk(batch.owner())) {
      return;
    }
    PageRequest.Builder all = PageRequest.newBuilder();
    batch.renewals().forEach(renewal -> all.addRenewals(renewal.request()));
    ReadScope scope = ReadScope.forReader(TIMEOUT.toMillis());
    long askedNanos = nanoTime.getAsLong();
    List<PageReply> replies;
    try {
      replies =
          calls.to(batch.owner(), owner -> owners.ask(owner, all.build(), scope)).getRenewalsList();
    } catch (ControlException e) {
      return;
    }
    for (int i = 0; i < replies.size(); i++) {
      PageReply reply = whole(replies.get(i), batch.renewals().get(i).copy());
      copies.keep(reply, askedNanos, batch.owner().id());
    }
  }

  /** Puts back the facts that the owner has left out. */
  private static PageReply whole(PageReply reply, Copy old) {
    if (!reply.getHasSameFacts()) {
      return reply;
    }
    PageData held = old.page.data();
    PageData.Builder page =
        reply.getPages(0).toBuilder()
            .addAllFacts(held.getFactsList())
            .addAllHeaders(held.getHeadersList());
    return reply.toBuilder().setPages(0, page).build();
  }
}
