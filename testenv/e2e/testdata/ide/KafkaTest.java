import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(KafkaExtension.class)
class KafkaTest {
  @Test
  void firstRecordHasOffset0() throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", KafkaExtension.variables.get("KAFKA_BOOTSTRAP_SERVERS"));
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      assertEquals(0, producer.send(new ProducerRecord<>("orders", 0, "key", "order")).get().offset());
    }
  }
}
