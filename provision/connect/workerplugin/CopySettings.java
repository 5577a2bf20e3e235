// Managed by weir.
package org.apache.kafka.connect.mirror;

import java.util.*;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.*;
import org.slf4j.*;

/** Derives the settings of a copy from the effective settings of its source topic. */
final class CopySettings {
    private static final Logger log = LoggerFactory.getLogger(CopySettings.class);
    private static final String MAX_BYTES = "max.message.bytes", AFTER = "message.timestamp.after.max.ms";

    private final ConfigPropertyFilter filter;
    /** The settings that are copied even if the source's brokers supply their values. */
    private final Set<String> effective;
    private final boolean followsSource;
    /** Before Kafka 4.2, a producer splits a rejected batch forever if batch.size exceeds the topic's limit (KAFKA-8350). */
    private final long minMessageBytes;

    CopySettings(MirrorSourceConfig config, String clientVersion) {
        Map<String, String> own = config.originalsStrings();
        filter = config.configPropertyFilter();
        effective = Set.of(own.get("weir.effective.configs").split(","));
        followsSource = !config.syncTopicConfigsInterval().isNegative();
        long batch = Long.parseLong(own.get("producer.override.batch.size").trim());
        minMessageBytes = clientVersion.matches("(3\\.|4\\.[01]\\.).*") ? 2 * batch : 0; // a compressed batch can exceed batch.size
    }

    Map<String, String> desired(Config source) {
        Map<String, String> all = new TreeMap<>();
        for (ConfigEntry e : source.entries()) {
            boolean inherited = e.isDefault() || e.source() == ConfigEntry.ConfigSource.STATIC_BROKER_CONFIG;
            if (e.value() != null && !e.isReadOnly() && (!inherited || effective.contains(e.name()) || filter.shouldReplicateSourceDefault(e.name()))) {
                all.put(e.name(), e.value());
            }
        }
        ConfigEntry difference = source.get("message.timestamp.difference.max.ms"); // the only limit before Kafka 3.6
        if (difference != null) all.putIfAbsent(AFTER, difference.value());
        all.keySet().removeIf(key -> !filter.shouldReplicateConfigProperty(key));
        all.computeIfPresent(MAX_BYTES, (key, value) -> Long.toString(Math.max(Long.parseLong(value), minMessageBytes)));
        // Records keep their timestamps, and are older when they arrive than when the source accepted them.
        all.putIfAbsent("message.timestamp.type", "CreateTime");
        all.putIfAbsent("message.timestamp.before.max.ms", Long.toString(Long.MAX_VALUE));
        return all;
    }

    /** Returns why no task may write to a topic with the given settings, or "". */
    String problem(Config target) {
        long limit = Long.parseLong(target.get(MAX_BYTES).value());
        return limit >= minMessageBytes ? "" : "its " + MAX_BYTES + " in this cluster is " + limit + ", but the mirror's batches need " + minMessageBytes;
    }

    /** Returns the settings that the target accepts. validate sends a request that changes nothing. */
    static Map<String, String> accepted(String topic, Map<String, String> settings, Function<Map<String, String>, KafkaFuture<Void>> validate)
            throws InterruptedException, ExecutionException {
        Map<String, String> kept = new TreeMap<>();
        for (var setting : settings.entrySet()) {
            kept.put(setting.getKey(), setting.getValue());
            try {
                validate.apply(kept).get();
            } catch (ExecutionException e) {
                if (!rejected(e)) throw e;
                log.warn("The setting {} of topic {} is not copied: {}", setting, topic, e.getCause().getMessage());
                kept.remove(setting.getKey());
            }
        }
        return kept;
    }

    static boolean rejected(ExecutionException e) {
        return e.getCause() instanceof InvalidConfigurationException && !(e.getCause() instanceof AuthorizationException)
            || e.getCause() instanceof InvalidRequestException || e.getCause() instanceof PolicyViolationException;
    }

    /**
     * Applies the source's changes to a copy, and returns whether there were any. A setting that differs from the
     * value that was copied last has been overridden in this cluster, and is not changed.
     */
    boolean update(Admin admin, String topic, CopyRegistry.Copy copy, Config source, Config target) throws InterruptedException, ExecutionException {
        if (!followsSource) return false;
        Map<String, String> desired = desired(source), changes = new TreeMap<>();
        Set<String> keys = new TreeSet<>(desired.keySet());
        keys.addAll(copy.settings.keySet());
        for (String key : keys) {
            ConfigEntry e = target.get(key);
            String override = e != null && e.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG ? e.value() : null;
            if (Objects.equals(override, copy.settings.get(key)) && !Objects.equals(override, desired.get(key))) changes.put(key, desired.get(key));
        }
        if (!changes.isEmpty()) alter(admin, topic, accepted(topic, changes, some -> alter(admin, topic, some, true)), false).get();
        copy.settings = desired;
        return !changes.isEmpty();
    }

    private static KafkaFuture<Void> alter(Admin admin, String topic, Map<String, String> changes, boolean validateOnly) {
        List<AlterConfigOp> operations = new ArrayList<>();
        changes.forEach((key, value) -> operations.add(
            new AlterConfigOp(new ConfigEntry(key, value), value == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET)));
        return admin.incrementalAlterConfigs(Map.of(Clusters.resource(topic), operations), new AlterConfigsOptions().validateOnly(validateOnly)).all();
    }

    /** Returns the desired settings that would delete records from a copy that was made without them. */
    Map<String, String> destructive(Config source, Config target) {
        Map<String, String> all = desired(source);
        all.entrySet().removeIf(e -> switch (e.getKey()) {
            case "retention.ms", "retention.bytes" -> limit(e.getValue()) >= limit(target.get(e.getKey()).value());
            default -> !e.getKey().equals("cleanup.policy");
        });
        return all;
    }

    private static long limit(String value) {
        return Long.parseLong(value) < 0 ? Long.MAX_VALUE : Long.parseLong(value);
    }
}
