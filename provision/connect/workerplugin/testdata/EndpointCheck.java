// Registers MBeans with the names that Connect, Debezium and the mirrors use, and prints the endpoint's samples.
package weir;

import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.util.*;
import javax.management.*;
import org.apache.kafka.connect.health.ConnectClusterState;

public final class EndpointCheck {
    static final Map<String, Map<String, String>> configs = new HashMap<>();

    public static void main(String[] args) throws Exception {
        source("streaming", "running", "a");
        debezium("a", true, false);
        source("snapshot", "running", "b");
        debezium("b", false, true);
        source("idle", "running", "c");
        debezium("c", false, false);
        source("retrying", "running", "d");
        source("paused", "paused", "e");
        source("once", "running", "f", "snapshot.mode", "initial_only");
        debezium("f", false, false);
        source("shard-1", "running", "g", "custom.metric.tags", "shard=1");
        source("shard-2", "running", "g", "custom.metric.tags", "shard=2");
        debezium("g,shard=1", true, false);
        source("other", "running", "h", "connector.class", "a.JdbcSourceConnector");
        source("hidden", "running", "${file:/f:k}");
        register("weir.mirror:type=mirror,name=old", Map.of("LagRecords", 1L, "LagSeconds", 2L, "BlockedTopics", 3L, "CheckAgeSeconds", 4L));

        ConnectClusterState cluster = proxy(ConnectClusterState.class, configs);
        SortedSet<String> lines = new TreeSet<>();
        for (Object one : (List<?>) new MetricsEndpoint.Resource(cluster).metrics().get("samples")) {
            Map<?, ?> sample = (Map<?, ?>) one;
            lines.add(sample.get("name") + " " + new TreeMap<Object, Object>((Map<?, ?>) sample.get("labels")) + " " + sample.get("value"));
        }
        lines.forEach(System.out::println);
    }

    static void source(String name, String status, String prefix, String... setting) throws Exception {
        configs.put(name, new HashMap<>(Map.of("connector.class", "io.debezium.connector.postgresql.PostgresConnector", "topic.prefix", prefix)));
        if (setting.length > 0) configs.get(name).put(setting[0], setting[1]);
        register("kafka.connect:type=connector-task-metrics,connector=" + name + ",task=0", Map.of("status", status));
    }

    static void debezium(String server, boolean connected, boolean snapshot) throws Exception {
        register("debezium.postgres:type=connector-metrics,context=streaming,server=" + server, Map.of("Connected", connected));
        register("debezium.postgres:type=connector-metrics,context=snapshot,server=" + server, Map.of("SnapshotRunning", snapshot));
    }

    static void register(String name, Map<String, ?> attributes) throws Exception {
        ManagementFactory.getPlatformMBeanServer().registerMBean(proxy(DynamicMBean.class, attributes), new ObjectName(name));
    }

    // Returns an object whose methods look up their argument in values.
    static <T> T proxy(Class<T> type, Map<String, ?> values) {
        return type.cast(Proxy.newProxyInstance(EndpointCheck.class.getClassLoader(), new Class<?>[] {type}, (self, method, args) ->
            args == null ? new MBeanInfo("test", "", null, null, null, null) : values.get(args[0])));
    }
}
