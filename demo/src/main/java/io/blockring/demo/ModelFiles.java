package io.blockring.demo;

import io.blockring.demo.SampleFile.Layout;
import io.blockring.demo.SampleFile.Recipe;
import io.blockring.demo.SampleFile.Stamp;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The files of one model, named like a Stable Diffusion checkout: readable ones that say which
 * sample they are, and tensors in the safetensors format. Their headers are real, so that any
 * reader of the format takes these files; the numbers in the tensors are self-describing noise.
 */
final class ModelFiles {
  private static final int TOKENIZER_BYTES = 966_000;
  private static final int MIN_BYTES = 1 << 20;

  private ModelFiles() {}

  /** By path. */
  static Map<String, Recipe> all(double scale) {
    Map<String, Recipe> files = new LinkedHashMap<>();
    files.put("model_index.json", json("StableDiffusionPipeline"));
    files.put("scheduler/scheduler_config.json", json("PNDMScheduler"));
    files.put("unet/config.json", json("UNet2DConditionModel"));
    files.put("vae/config.json", json("AutoencoderKL"));
    files.put("text_encoder/config.json", json("CLIPTextModel"));
    files.put("safety_checker/config.json", json("StableDiffusionSafetyChecker"));
    files.put("feature_extractor/preprocessor_config.json", json("CLIPImageProcessor"));
    files.put("tokenizer/tokenizer_config.json", json("CLIPTokenizer"));
    files.put("tokenizer/special_tokens_map.json", json("CLIPTokenizer"));
    files.put("tokenizer/vocab.json", SampleFile.text(TOKENIZER_BYTES));
    files.put("tokenizer/merges.txt", SampleFile.text(TOKENIZER_BYTES));
    // As many tensors as the real networks have.
    files.put("unet/diffusion_pytorch_model.safetensors", tensors(686, 154_000_000 * scale));
    files.put("text_encoder/model.safetensors", tensors(196, 43_000_000 * scale));
    files.put("vae/diffusion_pytorch_model.safetensors", tensors(248, 29_000_000 * scale));
    files.put("safety_checker/model.safetensors", tensors(396, 37_000_000 * scale));
    return files;
  }

  private static Recipe json(String name) {
    return stamp -> {
      String text =
          "{\n  \"sample\": \"%s\",\n  \"_class_name\": \"%s\"\n}\n".formatted(stamp, name);
      return new Layout(text.getBytes(StandardCharsets.US_ASCII), text.length());
    };
  }

  /**
   * Tensors of one size: eight bytes of length, a JSON header that says where each lies, then they.
   */
  private static Recipe tensors(int count, double bytes) {
    long numbers = (long) (MIN_BYTES + bytes) / count / 2;
    return stamp -> {
      byte[] head = head(stamp, count, numbers);
      return new Layout(head, head.length + 2 * numbers * count);
    };
  }

  private static byte[] head(Stamp stamp, int count, long numbers) {
    StringBuilder json = new StringBuilder("{\"__metadata__\":{\"format\":\"pt\",\"sample\":\"");
    json.append(stamp).append("\"}");
    for (int i = 0; i < count; i++) {
      json.append(",\"layers.").append(i).append(".weight\":{\"dtype\":\"F16\",\"shape\":[");
      json.append(numbers).append("],\"data_offsets\":[").append(2 * numbers * i).append(',');
      json.append(2 * numbers * (i + 1)).append("]}");
    }
    json.append('}');
    // Spaces at the header's end are allowed; they put the first tensor at a whole cell.
    json.append(" ".repeat(-(Long.BYTES + json.length()) & (Cells.BYTES - 1)));
    return ByteBuffer.allocate(Long.BYTES + json.length())
        .order(ByteOrder.LITTLE_ENDIAN)
        .putLong(json.length())
        .put(json.toString().getBytes(StandardCharsets.US_ASCII))
        .array();
  }
}
