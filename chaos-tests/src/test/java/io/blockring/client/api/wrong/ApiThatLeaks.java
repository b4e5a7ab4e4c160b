package io.blockring.client.api.wrong;

import io.blockring.client.names.VolumeInfo;
import java.util.List;

/** Breaks on purpose: its signature names an internal type. */
public interface ApiThatLeaks {
  List<VolumeInfo> volumes();
}
