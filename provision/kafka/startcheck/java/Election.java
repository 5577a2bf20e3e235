import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** Hands the offline partitions that wait for this broker to their best other replica. In Kafka's terms, that is an unclean election. */
final class Election {
  private final Options options;
  private final Admin admin;
  private final Map<TopicPartition, Map<Integer, Copy>> copies = new HashMap<>();
  private final Map<String, Integer> minIsr = new HashMap<>();

  private Election(Options options, Admin admin) {
    this.options = options;
    this.admin = admin;
  }

  /** With lastChance, the broker is about to start, so a complete copy is elected even if some replicas are down. */
  static void run(Options options, List<Replica> blocking, boolean lastChance) throws InterruptedException {
    blocking.forEach(r -> r.isBestCopy = r.hasNoCompleteCopy = false);
    List<Replica> offline = blocking.stream().filter(r -> r.state.offline && r.state.isr.size() <= 1).collect(Collectors.toList());
    try {
      Properties settings = offline.isEmpty() ? null : Peers.clientSettings(options).orElse(null);
      if (settings != null) {
        try (Admin admin = Admin.create(settings)) {
          Election election = new Election(options, admin);
          election.readCopies(settings, offline);
          election.elect(offline, lastChance);
        }
      }
    } catch (IOException | ExecutionException | KafkaException e) {
      Peers.logFailure("elect other leaders", e);
    }
  }

  private void readCopies(Properties settings, List<Replica> offline) throws IOException, ExecutionException, InterruptedException {
    for (Node broker : admin.describeCluster().nodes().get()) {
      List<TopicPartition> held = offline.stream().filter(r -> r.state.replicas.contains(broker.id())).map(r -> r.partition).collect(Collectors.toList());
      if (broker.id() != options.brokerId() && !held.isEmpty()) {
        try (PeerLogs logs = new PeerLogs(settings, broker)) {
          logs.read(held).forEach((partition, copy) -> copies.computeIfAbsent(partition, key -> new HashMap<>()).put(broker.id(), copy));
        }
      }
    }
  }

  /** Returns the broker that should lead instead of this one, if the comparison justifies an election. */
  private Optional<Integer> choose(Replica own, boolean lastChance) throws ExecutionException, InterruptedException {
    Map<Integer, Copy> others = copies.get(own.partition);
    if (others == null) {
      return Optional.empty();
    }
    Comparison comparison = new Comparison(options.brokerId(), own, others);
    // The minimum ISR takes a request for each topic, and matters only if the high watermark was lost.
    int minIsr = own.committed == Replica.UNKNOWN ? minIsr(own.partition.topic()) : 1;
    if (comparison.coversAllReplicas()) {
      own.isBestCopy = !comparison.hasBetterCopy();
      own.hasNoCompleteCopy = !comparison.hasCompleteCopy(minIsr);
    }
    return comparison.leader(minIsr, lastChance, !options.waitsForever());
  }

  /** Kafka elects the first live replica, so another choice is moved to the front of the assignment during the election. */
  private void elect(List<Replica> offline, boolean lastChance) throws ExecutionException, InterruptedException {
    Set<TopicPartition> chosen = new HashSet<>();
    Set<TopicPartition> moving = admin.listPartitionReassignments().reassignments().get().keySet();
    Map<TopicPartition, Optional<NewPartitionReassignment>> reordered = new HashMap<>();
    Map<TopicPartition, Optional<NewPartitionReassignment>> original = new HashMap<>();
    for (Replica own : offline) {
      choose(own, lastChance).ifPresent(leader -> {
        List<Integer> order = new ArrayList<>(own.state.replicas);
        if (order.stream().filter(id -> id != options.brokerId()).findFirst().equals(Optional.of(leader))) {
          chosen.add(own.partition);
        } else if (!moving.contains(own.partition)) {
          Collections.swap(order, 0, order.indexOf(leader));
          reordered.put(own.partition, Optional.of(new NewPartitionReassignment(order)));
          original.put(own.partition, Optional.of(new NewPartitionReassignment(own.state.replicas)));
        }
      });
    }
    try {
      chosen.addAll(reorder(reordered));
      Map<TopicPartition, Optional<Throwable>> results = chosen.isEmpty() ? Map.of() : admin.electLeaders(ElectionType.UNCLEAN, chosen).partitions().get();
      for (Replica own : offline) {
        if (Optional.empty().equals(results.get(own.partition))) {
          own.outlook = Replica.Outlook.FOLLOWS;
          own.state.offline = false;
          System.out.println("elected the best other replica of " + own.partition + " among " + copies.get(own.partition));
        }
      }
    } finally {
      reorder(original);
    }
  }

  /** Returns the partitions whose assignment Kafka has accepted. */
  private Set<TopicPartition> reorder(Map<TopicPartition, Optional<NewPartitionReassignment>> assignments) throws InterruptedException {
    Set<TopicPartition> accepted = new HashSet<>();
    for (Map.Entry<TopicPartition, KafkaFuture<Void>> result : admin.alterPartitionReassignments(assignments).values().entrySet()) {
      try {
        result.getValue().get();
        accepted.add(result.getKey());
      } catch (ExecutionException e) {
        Peers.logFailure("reorder replicas", e);
      }
    }
    return accepted;
  }

  private int minIsr(String topic) throws ExecutionException, InterruptedException {
    if (!minIsr.containsKey(topic)) {
      ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
      minIsr.put(topic, Integer.parseInt(admin.describeConfigs(List.of(resource)).all().get().get(resource).get("min.insync.replicas").value()));
    }
    return minIsr.get(topic);
  }
}
