import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.Map;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.ObjectMapper;

/** Holds one cluster until the JVM exits. Use it with {@code @ExtendWith(KafkaExtension.class)}. */
public class KafkaExtension implements BeforeAllCallback {
  public static Map<String, String> variables;
  private static Process ops; // its input must stay open

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    synchronized (KafkaExtension.class) {
      if (variables == null) {
        ops = new ProcessBuilder("ops", "test", "--reuse").redirectError(Redirect.INHERIT).start();
        String line = ops.inputReader().readLine();
        if (line == null) {
          throw new IOException("the test cluster did not start");
        }
        variables = new ObjectMapper().readValue(line, new TypeReference<>() { });
      }
    }
  }
}
