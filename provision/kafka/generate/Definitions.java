import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.controller.QuorumFeatures;
import org.apache.kafka.metadata.VersionRange;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Prints the settings and feature levels of the Kafka release on the class path, as the table that package configdef reads. */
public class Definitions {
    public static void main(String[] args) throws Exception {
        print("broker", kafka.server.KafkaConfig.configDef());
        print("topic", LogConfig.configDefCopy());
        printFeatures();
    }

    /** No tool prints the ranges without a running cluster. The internal names differ between releases, hence the reflection. */
    @SuppressWarnings("unchecked")
    static void printFeatures() throws Exception {
        Map<String, Object> defaults = new TreeMap<>(Map.of(MetadataVersion.FEATURE_NAME, MetadataVersion.LATEST_PRODUCTION.featureLevel()));
        Class<?> features = featureEnum();
        for (Object feature : features.getEnumConstants()) {
            Object level = method(features, "defaultLevel", "defaultValue").invoke(feature, MetadataVersion.LATEST_PRODUCTION);
            defaults.put((String) method(features, "featureName").invoke(feature), level);
        }
        Object supported = method(QuorumFeatures.class, "defaultSupportedFeatureMap", "defaultFeatureMap").invoke(null, false);
        new TreeMap<>((Map<String, VersionRange>) supported).forEach((name, range) ->
            System.out.println("feature\t" + name + "\t" + range.min() + "\t" + range.max() + "\t" + defaults.get(name)));
    }

    static Class<?> featureEnum() throws ClassNotFoundException {
        try {
            return Class.forName("org.apache.kafka.server.common.Feature");
        } catch (ClassNotFoundException beforeKafka4) {
            return Class.forName("org.apache.kafka.server.common.Features");
        }
    }

    static Method method(Class<?> type, String... names) {
        return Arrays.stream(type.getMethods()).filter(m -> Arrays.asList(names).contains(m.getName())).findFirst()
            .orElseThrow(() -> new IllegalStateException(type + " has none of " + Arrays.toString(names)));
    }

    static void print(String scope, ConfigDef definition) {
        for (ConfigDef.ConfigKey key : new TreeMap<>(definition.configKeys()).values()) {
            System.out.println(String.join("\t", scope, key.name, key.type.name().toLowerCase(), accepted(key.validator), byDefault(key)));
        }
    }

    static String byDefault(ConfigDef.ConfigKey key) {
        String text = key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null;
        return text == null ? "" : text;
    }

    /** Returns the valid values, or an empty string if the validator has no machine-readable description. */
    static String accepted(ConfigDef.Validator validator) {
        if (validator != null && validator.getClass().getSimpleName().equals("MetadataVersionValidator")) {
            return "version";
        }
        boolean plain = validator instanceof ConfigDef.Range || validator instanceof ConfigDef.ValidString
            || validator instanceof ConfigDef.ValidList;
        return plain ? validator.toString() : "";
    }
}
