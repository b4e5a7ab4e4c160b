package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TokenAuthority;
import java.io.IOException;
import java.lang.ScopedValue.CallableOp;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** The commands that create credentials for the block and control ports. They ask no node. */
abstract class CredentialsCommand extends Subcommand {
  private static final Duration YEAR = Duration.ofDays(365);
  private static final Duration MAX_VALIDITY = YEAR.multipliedBy(100);

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      scope = ScopeType.INHERIT,
      description = "Directory of the credentials. Default: the current one.")
  Path directory = Path.of("");

  /** Who gets a credential. */
  static final class Holder {
    enum RoleName {
      member,
      reader
    }

    @Option(
        names = "--role",
        required = true,
        paramLabel = "member|reader",
        description = "A node is a member. A mount or a Java application is a reader.")
    RoleName role = RoleName.reader;

    @Parameters(
        arity = "0..1",
        paramLabel = "NAME",
        description = "For file names and logs. Default: node or reader.")
    @Nullable String name;

    @Option(names = "--valid-for", paramLabel = "TIME", description = "Default: 365d.")
    @Nullable Duration validity;

    boolean isMember() {
      return role == RoleName.member;
    }

    String name() {
      return Objects.requireNonNullElse(name, isMember() ? "node" : "reader");
    }

    Instant expiry() throws CommandFailure {
      return expiryAfter(validity == null ? YEAR : validity);
    }
  }

  @Command(
      name = "ca",
      description = "Creates certificates for mutual TLS (security.mtls).",
      synopsisSubcommandLabel = "COMMAND",
      footer = {"  cachectl ca init", "  cachectl ca issue --role member gpu-01"})
  static final class Ca extends CredentialsCommand {
    @Command(
        description = {
          "Creates the cluster's authority: ca.pem and ca-key.pem.",
          "Everybody needs ca.pem. Keep ca-key.pem away from nodes and readers."
        },
        footer = "  cachectl ca init --dir credentials")
    void init(
        @Option(
                names = "--valid-for",
                paramLabel = "TIME",
                defaultValue = "3650d",
                description = "Default: 3650d.")
            Duration validity)
        throws CommandFailure {
      CertificateAuthority authority = new CertificateAuthority(directory);
      Instant expiry = expiryAfter(validity);
      create(expiry, () -> List.of(authority.init(expiry), authority.key("ca")));
    }

    @Command(
        description = {
          "Creates a certificate and its key: NAME.pem and NAME-key.pem.",
          "A member's certificate also serves as security.tls."
        },
        footer = {
          "  cachectl ca issue --role member gpu-01 --host 10.0.0.1",
          "  cachectl ca issue --role reader trainer --valid-for 30d"
        })
    void issue(
        @Mixin Holder holder,
        @Option(
                names = "--host",
                paramLabel = "HOST",
                split = ",",
                description = "A member's DNS name or IP address, besides NAME and loopback.")
            @Nullable List<String> hosts)
        throws CommandFailure {
      CertificateAuthority authority = new CertificateAuthority(directory);
      Role role = holder.isMember() ? Role.MEMBER : Role.READER;
      List<String> given = hosts == null ? List.of() : hosts;
      String name = holder.name();
      Instant expiry = holder.expiry();
      create(
          expiry, () -> List.of(authority.issue(role, name, given, expiry), authority.key(name)));
    }
  }

  @Command(
      name = "token",
      description = "Creates tokens for a trusted network (security.cluster.tokenFile).",
      synopsisSubcommandLabel = "COMMAND",
      footer = {"  cachectl token init", "  cachectl token issue --role reader trainer"})
  static final class Token extends CredentialsCommand {
    @Command(
        description = "Creates member.token, which all nodes share.",
        footer = "  cachectl token init --dir credentials")
    void init() throws CommandFailure {
      create(null, () -> List.of(new TokenAuthority(directory).init()));
    }

    @Command(
        description = {
          "Creates NAME.token from member.token.",
          "A member's token is a copy of member.token and does not expire."
        },
        footer = "  cachectl token issue --role reader trainer --valid-for 30d")
    void issue(@Mixin Holder holder) throws CommandFailure {
      TokenAuthority authority = new TokenAuthority(directory);
      if (!holder.isMember()) {
        Instant expiry = holder.expiry();
        create(expiry, () -> List.of(authority.issueReader(holder.name(), expiry)));
      } else if (holder.validity == null) {
        create(null, () -> List.of(authority.issueMember(holder.name())));
      } else {
        throw CommandFailure.usage("--valid-for: a member's token does not expire");
      }
    }
  }

  static Instant expiryAfter(Duration validity) throws CommandFailure {
    if (validity.toSeconds() < 1 || validity.compareTo(MAX_VALIDITY) > 0) {
      throw CommandFailure.mustBe(
          "--valid-for", validity.toSeconds() + "s", "from 1s to " + MAX_VALIDITY.toDays() + "d");
    }
    return Instant.now().plus(validity).truncatedTo(ChronoUnit.SECONDS);
  }

  final void create(@Nullable Instant expiry, CallableOp<List<Path>, IOException> writeFiles)
      throws CommandFailure {
    List<String> files;
    try {
      files = writeFiles.call().stream().map(Path::toString).toList();
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage(String.valueOf(e.getMessage()));
    } catch (FileAlreadyExistsException e) {
      throw new CommandFailure(
          ExitCode.CONFLICT,
          e.getFile()
              + " exists and is not replaced: a new authority or members' token locks out all"
              + " who have the old one. Check who uses the file. Choose another name or --dir,"
              + " and see Rotation in docs/operate/security.md");
    } catch (FileSystemException e) {
      throw new CommandFailure(ExitCode.CANNOT_WRITE, "cannot write " + e.getMessage());
    } catch (IOException e) {
      throw new CommandFailure(
          ExitCode.CONFIG, e.getMessage() + " (--dir names the directory where init ran)");
    }
    String expires = expiry == null ? "never" : expiry.toString();
    String words = "wrote " + String.join(" and ", files) + "; expires " + expires;
    invocation.print(Json.parse(Json.object("files", files, "expires", expires)), words);
  }
}
