import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerSaslServer;

/** Passes each line of its input as a token through Kafka's SASL server. The arguments are KEY=VALUE settings. */
public class Authenticate {
  public static void main(String[] args) throws Exception {
    Map<String, Object> settings = new HashMap<>();
    for (String arg : args) {
      settings.put(arg.split("=", 2)[0], arg.split("=", 2)[1]);
    }
    settings.putAll(new ConfigDef().withClientSaslSupport().parse(settings));
    weir.TokenValidator validator = new weir.TokenValidator();
    validator.configure(settings, "OAUTHBEARER", List.of());
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
    for (String token; (token = in.readLine()) != null; ) {
      OAuthBearerSaslServer server = new OAuthBearerSaslServer(validator);
      server.evaluateResponse(("n,,\1auth=Bearer " + token + "\1\1").getBytes(StandardCharsets.UTF_8));
      System.out.println("result " + (server.isComplete() ? server.getAuthorizationID() : "rejected"));
    }
  }
}
