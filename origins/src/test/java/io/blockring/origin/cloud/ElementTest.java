package io.blockring.origin.cloud;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ElementTest {
  @Test
  void only_a_name_that_azure_has_encoded_is_decoded() {
    String xml = "<B><Name Encoded='true'>a+%EF%BF%BF</Name><Name>a%20</Name></B>";
    assertThat(Element.parse(xml.getBytes(UTF_8)).all("Name"))
        .map(Element::text)
        .containsExactly("a+\uFFFF", "a%20");
  }
}
