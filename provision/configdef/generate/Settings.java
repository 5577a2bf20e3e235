import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Prints the settings in a Kafka release's ConfigDef as tab-separated values: scope, name, type, valid values and default. */
public class Settings {
    public static void main(String[] args) {
        print("broker", kafka.server.KafkaConfig.configDef());
        print("topic", LogConfig.configDefCopy());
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
