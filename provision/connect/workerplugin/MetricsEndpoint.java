// Managed by weir. Serves selected MBeans of a Kafka Connect worker at /weir/metrics of its REST API.
package weir;

import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.Produces;
import java.lang.management.ManagementFactory;
import java.util.*;
import java.util.regex.Pattern;
import javax.management.*;
import org.apache.kafka.connect.errors.NotFoundException;
import org.apache.kafka.connect.health.ConnectClusterState;
import org.apache.kafka.connect.rest.ConnectRestExtension;
import org.apache.kafka.connect.rest.ConnectRestExtensionContext;

public final class MetricsEndpoint implements ConnectRestExtension {
    @Override public void register(ConnectRestExtensionContext context) {
        context.configurable().register(new Resource(context.clusterState()));
    }

    @Override public void configure(Map<String, ?> settings) {}

    @Override public void close() {}

    @Override public String version() { return "1"; }

    @Path("/weir/metrics")
    public static final class Resource {
        // Connect also accepts a class's simple name, with or without its suffix.
        static final Pattern DEBEZIUM = Pattern.compile("io\\.debezium\\.connector\\..*|(Postgres|MySql|MariaDb|MongoDb|SqlServer|Oracle|Db2)(Connector)?");
        static final Map<String, String> MIRROR_METRICS = Map.of(
            "LagRecords", "lag_records", "LagSeconds", "lag_seconds", "BlockedTopics", "blocked_topics", "CheckAgeSeconds", "check_age_seconds");

        final MBeanServer beans = ManagementFactory.getPlatformMBeanServer();
        final ConnectClusterState cluster;

        Resource(ConnectClusterState cluster) { this.cluster = cluster; }

        @GET
        @Produces("application/json")
        public Map<String, Object> metrics() throws MalformedObjectNameException {
            List<Object> samples = new ArrayList<>();
            addSources(samples);
            addMirrors(samples);
            return Map.of("samples", samples);
        }

        void addMirrors(List<Object> samples) throws MalformedObjectNameException {
            for (ObjectName mirror : find("weir.mirror:type=mirror,name=*")) {
                MIRROR_METRICS.forEach((attribute, metric) -> {
                    if (read(mirror, attribute) instanceof Long value) {
                        samples.add(sample("weir_connect_mirror_" + metric, Map.of("mirror", key(mirror, "name")), value));
                    }
                });
            }
        }

        // The search starts from the worker's tasks, because Debezium unregisters its MBeans while it reconnects.
        void addSources(List<Object> samples) throws MalformedObjectNameException {
            for (ObjectName task : find("kafka.connect:type=connector-task-metrics,connector=*,task=*")) {
                if (!"running".equals(read(task, "status"))) continue;
                String connector = key(task, "connector"), id = key(task, "task");
                Map<String, String> config = configOf(connector);
                // A config provider's placeholder does not reveal the name of the MBeans.
                if (!DEBEZIUM.matcher(config.getOrDefault("connector.class", "")).matches() || config.getOrDefault("topic.prefix", "${").contains("${")) continue;
                samples.add(sample("weir_connect_source_connected", Map.of("connector", connector, "task", id), connected(config, id) ? 1 : 0));
            }
        }

        boolean connected(Map<String, String> config, String task) throws MalformedObjectNameException {
            for (ObjectName bean : find("debezium.*:type=connector-metrics,*")) {
                if (!belongsTo(bean, config, task)) continue;
                if (!streams(config) || Boolean.TRUE.equals(read(bean, "snapshot".equals(key(bean, "context")) ? "SnapshotRunning" : "Connected"))) return true;
            }
            return false;
        }

        // Only connectors that can have several tasks name the task. Custom tags distinguish connectors that share a prefix.
        static boolean belongsTo(ObjectName bean, Map<String, String> config, String task) {
            for (String tag : config.getOrDefault("custom.metric.tags", "").split(",")) {
                String[] pair = tag.split("=", 2);
                if (pair.length == 2 && !tag.contains("${") && differs(key(bean, pair[0].trim()), pair[1].trim())) return false;
            }
            return config.get("topic.prefix").trim().equals(key(bean, "server")) && !differs(key(bean, "task"), task);
        }

        static boolean differs(String found, String expected) { return found != null && !found.equals(expected); }

        // A connector that takes only a snapshot needs no connection afterwards.
        static boolean streams(Map<String, String> config) {
            String mode = config.getOrDefault("snapshot.mode", "").trim();
            return !mode.equalsIgnoreCase("initial_only")
                && (!mode.equalsIgnoreCase("configuration_based") || Boolean.parseBoolean(config.get("snapshot.mode.configuration.based.start.stream")));
        }

        Map<String, String> configOf(String connector) {
            try {
                return cluster.connectorConfig(connector);
            } catch (RuntimeException e) {
                for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                    if (cause instanceof NotFoundException) return Map.of(); // it was just deleted
                }
                throw e;
            }
        }

        Set<ObjectName> find(String pattern) throws MalformedObjectNameException {
            return beans.queryNames(new ObjectName(pattern), null);
        }

        // Returns null if the MBean has no such attribute, or was just unregistered.
        Object read(ObjectName bean, String attribute) {
            try {
                return beans.getAttribute(bean, attribute);
            } catch (JMException e) {
                return null;
            }
        }

        static String key(ObjectName bean, String name) {
            String value = bean.getKeyProperty(name);
            return value != null && value.startsWith("\"") ? ObjectName.unquote(value) : value;
        }

        static Map<String, Object> sample(String name, Map<String, String> labels, long value) {
            return Map.of("name", name, "labels", labels, "value", value);
        }
    }
}
