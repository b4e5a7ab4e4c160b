package io.blockring.node.config.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.config.KeysFileSettings.Key.RoleName;
import io.blockring.node.config.Secret;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ApiKeyTest {
  @ParameterizedTest
  @CsvSource({
    "MONITOR, false, false, false, false",
    "READER, true, false, false, false",
    "WRITER, true, true, false, false",
    "MOUNT, true, true, true, false",
    "OPERATOR, true, true, true, true"
  })
  void each_role_adds_one_right(
      RoleName role, boolean reads, boolean writes, boolean statesUser, boolean changes) {
    ApiKey key = new ApiKey("key", role, "ID", new Secret("secret"), new Secret(""), List.of());

    assertThat(List.of(key.mayGetBytes(), key.mayWrite(), key.mayStateUser(), key.mayChange()))
        .containsExactly(reads, writes, statesUser, changes);
    assertThat(new ApiKeys(List.of(key)).ofAccessKeyId("ID")).isEqualTo(reads ? key : null);
    assertThat(new ApiKeys(List.of(key)).ofToken("")).isNull();
  }
}
