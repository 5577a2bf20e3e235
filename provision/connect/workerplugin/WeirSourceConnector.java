// Managed by weir.
package org.apache.kafka.connect.mirror;

import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.connector.Task;

/** A MirrorSourceConnector that copies only the topics that TopicAdmission admits, and reports its lag. */
public class WeirSourceConnector extends MirrorSourceConnector {
    private Clusters clusters;
    private TopicAdmission admission;
    private MirrorLag lag;
    private volatile boolean stopping;
    private volatile List<TopicPartition> admitted = List.of();
    private volatile Set<String> admittedTopics = Set.of();

    @Override
    public void start(Map<String, String> props) {
        clusters = new Clusters(new MirrorSourceConfig(props));
        lag = new MirrorLag(clusters);
        admission = new TopicAdmission(clusters, new CopySettings(clusters.config, version()), lag, context().offsetStorageReader());
        Map<String, String> inherited = new HashMap<>(props);
        inherited.put("sync.topic.configs.enabled", "false"); // it would also overwrite the settings of local topics
        super.start(inherited);
    }

    /** MirrorMaker calls this when it starts, and then every refresh.topics.interval.seconds. */
    @Override
    List<TopicPartition> findSourceTopicPartitions() throws InterruptedException, ExecutionException {
        try {
            admitted = admission.refresh();
        } catch (ExecutionException | RuntimeException e) {
            if (!stopping) throw e;
        }
        admittedTopics = new HashSet<>(admitted.stream().map(TopicPartition::topic).toList());
        return admitted;
    }

    @Override
    List<TopicPartition> findTargetTopicPartitions() {
        return admitted;
    }

    /** TopicAdmission has already created them. */
    @Override
    void computeAndCreateTopicPartitions() {
    }

    @Override
    boolean shouldReplicateTopic(String topic) {
        return admittedTopics.contains(topic);
    }

    @Override
    public Class<? extends Task> taskClass() {
        return WeirSourceTask.class;
    }

    @Override
    public void stop() {
        stopping = true;
        Utils.closeQuietly(lag, "mirror lag");
        Utils.closeQuietly(clusters, "mirror clients"); // first, so that a refresh does not wait for an unreachable source
        if (admission != null) super.stop();
    }
}
