package weir.popularity;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Converts partition offsets to and from the JSON format of Spark's Kafka source: {@code {"TOPIC":{"0":1819}}}. */
final class Offsets {
    private static final ObjectMapper JSON = new ObjectMapper();

    private Offsets() {}

    static String format(String topic, SortedMap<Integer, Long> offsets) {
        try {
            return JSON.writeValueAsString(Map.of(topic, offsets));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e); // unreachable: numbers and strings always serialize
        }
    }

    static SortedMap<Integer, Long> parse(String topic, String json) throws JsonProcessingException {
        Map<String, TreeMap<Integer, Long>> topics = JSON.readValue(json, new TypeReference<>() {});
        return topics.getOrDefault(topic, new TreeMap<>());
    }
}
