import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** For each line: creates a topic, writes a message to it, and reads those of all topics. */
public class KafkaWorker {
  public static void main(String[] args) throws Exception {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", args[0], "default.api.timeout.ms", 180_000, "max.block.ms", 180_000,
        "fetch.max.wait.ms", 20);
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
    Admin admin = Admin.create(settings);
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    List<TopicPartition> all = new ArrayList<>();
    while (lines.readLine() != null) {
      String topic = "topic-" + all.size();
      admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
      producer.send(new ProducerRecord<>(topic, topic)).get();
      all.add(new TopicPartition(topic, 0));
      try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
        consumer.assign(all);
        consumer.seekToBeginning(all);
        Set<String> seen = new HashSet<>();
        for (int polls = 0; seen.size() < all.size(); polls++) {
          if (polls > 1000) throw new IllegalStateException("Messages are missing: " + seen);
          for (var record : consumer.poll(Duration.ofMillis(100))) {
            if (!record.topic().equals(record.value()) || !seen.add(record.value())) {
              throw new IllegalStateException("A wrong message: " + record);
            }
          }
        }
      }
      System.out.println("=" + topic);
    }
  }
}
