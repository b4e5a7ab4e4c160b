package io.blockring.origin.azure;

import com.azure.core.credential.AccessToken;
import com.azure.core.credential.AzureSasCredential;
import com.azure.core.credential.TokenCredential;
import com.azure.core.credential.TokenRequestContext;
import com.azure.core.http.HttpPipelineBuilder;
import com.azure.core.http.policy.AzureSasCredentialPolicy;
import com.azure.core.http.policy.BearerTokenAuthenticationPolicy;
import com.azure.core.http.policy.HttpPipelinePolicy;
import com.azure.core.http.policy.HttpPipelineSyncPolicy;
import com.azure.identity.CredentialUnavailableException;
import com.azure.identity.DefaultAzureCredentialBuilder;
import com.azure.storage.common.StorageSharedKeyCredential;
import com.azure.storage.common.policy.StorageSharedKeyCredentialPolicy;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.remote.CredentialsFailure;
import io.blockring.origin.remote.HostNetwork;
import io.blockring.origin.remote.KeyFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import reactor.core.publisher.Mono;

/**
 * Finds the credentials of a storage account: in the key file, else in the variables of Azure's
 * command line, else with {@code DefaultAzureCredential}. That knows workload identity, managed
 * identity, service principals and the command line's sign-in.
 *
 * @param source names where they come from, for messages
 * @param access throws a {@link CredentialsFailure} when a key cannot be used
 */
record AzureCredentials(String source, Supplier<Access> access) {
  private static final String SCOPE = "https://storage.azure.com/.default";
  private static final String CONNECTION_STRING = "AZURE_STORAGE_CONNECTION_STRING";
  private static final List<String> KEY_VARIABLES =
      List.of("AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN");
  private static final List<String> IDENTITY_VARIABLES =
      List.of("AZURE_CLIENT_SECRET", "AZURE_CLIENT_CERTIFICATE_PATH", "AZURE_FEDERATED_TOKEN_FILE");

  /**
   * @param endpoint the account's address, if a connection string names it; else empty
   */
  record Access(HttpPipelinePolicy signer, String endpoint) {}

  static AzureCredentials of(String account, OriginOptions given, AzureTransport transport) {
    String file = given.text("file");
    if (given.flag("anonymous")) {
      return fixed("nowhere (anonymous)", new Access(new HttpPipelineSyncPolicy(), ""));
    }
    if (!file.isEmpty()) {
      return new AzureCredentials(
          "key file " + file,
          new KeyFile<>(Path.of(file), text -> parse(account, text), System::nanoTime)::get);
    }
    // The variables may be meant for another account, which must not get their key.
    String connection = HostNetwork.variable(CONNECTION_STRING);
    if (isOfAccount(account, fields(connection))) {
      return ofVariable(account, CONNECTION_STRING);
    }
    for (String name : KEY_VARIABLES) {
      if (!variable(account, name).isEmpty()) {
        return ofVariable(account, name);
      }
    }
    TokenCredential tokens =
        new Tokens(
            new DefaultAzureCredentialBuilder()
                .pipeline(new HttpPipelineBuilder().httpClient(transport).build())
                .build());
    return fixed(
        HostNetwork.firstVariable(IDENTITY_VARIABLES, "a managed identity or `az login`"),
        new Access(new BearerTokenAuthenticationPolicy(tokens, SCOPE), ""));
  }

  /** Returns a variable of this process; empty when the variables are for another account. */
  static String variable(String account, String name) {
    String meant = HostNetwork.variable("AZURE_STORAGE_ACCOUNT");
    return meant.isEmpty() || meant.equals(account) ? HostNetwork.variable(name) : "";
  }

  private static AzureCredentials fixed(String source, Access access) {
    return new AzureCredentials(source, () -> access);
  }

  private static AzureCredentials ofVariable(String account, String name) {
    String source = "the variable " + name;
    try {
      return fixed(source, parse(account, HostNetwork.variable(name)));
    } catch (IOException e) {
      throw new IllegalArgumentException("credentials: " + source + " " + e.getMessage(), e);
    }
  }

  /** Reads an account key, a shared access signature, or a connection string with one of them. */
  static Access parse(String account, String text) throws IOException {
    Map<String, String> fields = fields(text);
    String secret =
        fields.getOrDefault("accountkey", fields.getOrDefault("sharedaccesssignature", text));
    if (!secret.equals(text) && !isOfAccount(account, fields)) {
      throw new IOException("has the connection string of another account than " + account);
    }
    String suffix = fields.get("endpointsuffix");
    String endpoint =
        fields.getOrDefault(
            "blobendpoint", suffix == null ? "" : "https://" + account + ".blob." + suffix);
    if (secret.matches("[A-Za-z0-9+/]{16,}={0,2}")) {
      return new Access(
          new StorageSharedKeyCredentialPolicy(new StorageSharedKeyCredential(account, secret)),
          endpoint);
    }
    if (secret.matches("\\??([\\w%=.:+/,~-]+&)*sig=[\\w%=&.:+/,~-]+")) {
      return new Access(
          new AzureSasCredentialPolicy(new AzureSasCredential(secret), false), endpoint);
    }
    throw new IOException(
        "has neither an account key, nor a connection string, nor a shared access signature (the part of its URL after '?')");
  }

  private static boolean isOfAccount(String account, Map<String, String> fields) {
    return fields.containsKey("accountname")
        ? account.equals(fields.get("accountname"))
        : fields.getOrDefault("blobendpoint", "").matches(".*/" + account + "([./].*)?");
  }

  private static Map<String, String> fields(String connectionString) {
    Map<String, String> fields = new HashMap<>();
    for (String field : connectionString.split(";")) {
      String[] parts = field.strip().split("=", 2);
      fields.put(parts[0].toLowerCase(Locale.ROOT), parts[parts.length - 1]);
    }
    return fields;
  }

  /** Marks the failures of the identity library, so that they are not taken for the store's. */
  private record Tokens(TokenCredential identity) implements TokenCredential {
    @Override
    public Mono<AccessToken> getToken(TokenRequestContext request) {
      return Mono.fromCallable(() -> getTokenSync(request));
    }

    @Override
    public AccessToken getTokenSync(TokenRequestContext request) {
      try {
        return identity.getTokenSync(request);
      } catch (RuntimeException e) {
        // The library's message lists a dozen kinds of credentials, or quotes the metadata service.
        String why = HostNetwork.whyNoAnswer(e).lines().findFirst().orElse("");
        throw e instanceof CredentialUnavailableException || why.startsWith("[Managed Identity]")
            ? new CredentialsFailure("this host gets no Azure identity, and no key is set", true, e)
            : new CredentialsFailure(why, false, e);
      }
    }
  }
}
