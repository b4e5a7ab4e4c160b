/**
 * What a person may set, and the checks before anything runs: one YAML file, environment, flags.
 * {@code settings.yaml} describes every key, with the keys that the providers of origins bring, and
 * {@link io.blockring.node.config.NodeSettings} is what they become. The state directory lives here
 * too. Every other package is given its own record and never reads settings by itself; nothing in
 * here opens a port or a block.
 */
@NullMarked
package io.blockring.node.config;

import org.jspecify.annotations.NullMarked;
