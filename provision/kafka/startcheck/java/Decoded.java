import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.StringJoiner;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Utils;

/** A record of a batch. */
final class Decoded {
  /** The position of the type in the key of a control record, and the type of an abort marker. */
  private static final int CONTROL_TYPE = 2, ABORT = 0;

  long offset;
  private long timestamp;
  private ByteBuffer key;
  private ByteBuffer value;
  private Header[] headers;

  /** Uses Kafka's codecs without naming its record classes, whose package differs between the releases. */
  static List<Decoded> all(Segment.Batch batch) throws IOException {
    ByteBuffer bytes = batch.whole();
    FetchResponseData.PartitionData fetched = new FetchResponseData.PartitionData();
    fetched.setRecords(new ByteBufferAccessor(bytes).readRecords(bytes.remaining()));
    List<Decoded> all = new ArrayList<>();
    for (var record : FetchResponse.recordsOrFail(fetched).records()) {
      Decoded decoded = new Decoded();
      decoded.offset = record.offset();
      decoded.timestamp = record.timestamp();
      decoded.key = record.key();
      decoded.value = record.value();
      decoded.headers = record.headers();
      all.add(decoded);
    }
    return all;
  }

  boolean isAbortMarker() {
    return key.getShort(key.position() + CONTROL_TYPE) == ABORT;
  }

  /** Returns the line that ops console producer reads with -f json. The topic must be the first field. */
  String json(TopicPartition partition) {
    StringJoiner fields = new StringJoiner(",", "{", "}\n");
    fields.add("\"topic\":" + quote(partition.topic()));
    fields.add("\"partition\":" + partition.partition());
    fields.add("\"offset\":" + offset);
    if (timestamp >= 0) {
      fields.add("\"timestamp\":" + timestamp);
    }
    fields.add(field("key", key));
    fields.add(field("value", value));
    if (headers.length > 0) {
      StringJoiner list = new StringJoiner(",", "\"headers\":[", "]");
      for (Header header : headers) {
        list.add("{\"key\":" + quote(header.key()) + "," + field("value", Utils.wrapNullable(header.value())) + "}");
      }
      fields.add(list.toString());
    }
    return fields.toString();
  }

  private static String field(String name, ByteBuffer bytes) {
    if (bytes == null) {
      return quote(name) + ":null";
    }
    try {
      return quote(name) + ":" + quote(StandardCharsets.UTF_8.newDecoder().decode(bytes.duplicate()).toString());
    } catch (CharacterCodingException e) {
      return quote(name + "Base64") + ":" + quote(Base64.getEncoder().encodeToString(Utils.toArray(bytes)));
    }
  }

  private static String quote(String text) {
    StringBuilder quoted = new StringBuilder("\"");
    for (char c : text.toCharArray()) {
      if (c < ' ') {
        quoted.append("\\u00").append(Character.forDigit(c >> 4, 16)).append(Character.forDigit(c & 0xf, 16));
      } else if (c == '"' || c == '\\') {
        quoted.append('\\').append(c);
      } else {
        quoted.append(c);
      }
    }
    return quoted.append('"').toString();
  }
}
