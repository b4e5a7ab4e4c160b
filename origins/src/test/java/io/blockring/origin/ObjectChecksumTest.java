package io.blockring.origin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.origin.ObjectChecksum.Algorithm;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ObjectChecksumTest {

  @ParameterizedTest
  @CsvSource({
    "CRC32C, 4waSgw==",
    "CRC32, y/Q5Jg==",
    "CRC64NVME, rosUhgp5mIg=",
    "SHA1, 98O8HYCOBHMq32eZZczDTKeuNEE=",
    "SHA256, FeKw08M4keuw8e9gnsQZQgwg4yDOlMZfvIwzEkSOsiU=",
  })
  void known_values_in_parts_of_any_length(Algorithm algorithm, String value) {
    ObjectChecksum.Sum sum = algorithm.begin();
    sum.add(ByteBuffer.wrap("1234".getBytes(StandardCharsets.US_ASCII)));
    sum.add(ByteBuffer.wrap("x56789x".getBytes(StandardCharsets.US_ASCII), 1, 5));
    assertThat(sum.value()).isEqualTo(value);
  }

  @Test
  void eight_bytes_at_a_time_give_what_single_bytes_give() {
    byte[] bytes = new byte[10_001];
    new Random(64).nextBytes(bytes);
    ObjectChecksum.Sum single = Algorithm.CRC64NVME.begin();
    for (byte one : bytes) {
      single.add(ByteBuffer.wrap(new byte[] {one}));
    }
    ObjectChecksum.Sum whole = Algorithm.CRC64NVME.begin();
    whole.add(ByteBuffer.wrap(bytes));
    assertThat(whole.value()).isEqualTo(single.value());
  }
}
