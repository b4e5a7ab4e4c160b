package io.blockring.node.serve.wrong;

import com.azure.storage.common.StorageSharedKeyCredential;
import com.google.auth.oauth2.GoogleCredentials;
import com.hazelcast.core.HazelcastInstance;
import io.blockring.demo.SampleFiles;
import io.grpc.Status;
import io.micrometer.core.instrument.MeterRegistry;
import io.vertx.core.Vertx;
import java.lang.foreign.Arena;
import net.jpountz.lz4.LZ4Factory;
import org.bouncycastle.asn1.x500.X500Name;
import org.h2.mvstore.MVStore;
import reactor.core.publisher.Mono;
import software.amazon.awssdk.services.s3.S3Client;

/** Breaks on purpose the walls of all libraries that have no business in a port. */
public record PortWithEveryLibrary(
    HazelcastInstance members,
    S3Client bucket,
    StorageSharedKeyCredential container,
    Mono<String> promise,
    GoogleCredentials credentials,
    Status status,
    Vertx vertx,
    MeterRegistry meters,
    Arena arena,
    LZ4Factory compression,
    MVStore index,
    X500Name authority,
    SampleFiles samples) {}
