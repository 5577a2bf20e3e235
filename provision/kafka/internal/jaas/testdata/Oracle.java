import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.security.URIParameter;
import java.util.*;
import javax.security.auth.Subject;
import javax.security.auth.callback.*;
import javax.security.auth.login.*;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.plain.PlainAuthenticateCallback;
import org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler;

/** Answers one request per input line with Java's and Kafka's own code. Arguments and strings are in hex. */
public class Oracle {
    static final HexFormat HEX = HexFormat.of();

    public static void main(String[] args) throws Exception {
        Path file = Path.of(args[0]);
        for (Scanner in = new Scanner(System.in); in.hasNextLine(); ) {
            String[] request = in.nextLine().split(" ", -1);
            try {
                System.out.println(answer(request, file));
            } catch (Exception e) {
                System.out.println("error");
            }
        }
    }

    static String answer(String[] request, Path file) throws Exception {
        switch (request[0]) {
        case "file": // FILE SECTION...
            Configuration config = load(request[1], file);
            StringBuilder sections = new StringBuilder();
            for (int i = 2; i < request.length; i++) {
                AppConfigurationEntry[] entries = config.getAppConfigurationEntry(text(request[i]));
                sections.append(describe(entries == null ? List.of() : List.of(entries))).append('|');
            }
            return sections.toString();
        case "setting": // SETTING
            return describe(JaasContext.loadClientContext(Map.of("sasl.jaas.config", new Password(text(request[1])))).configurationEntries());
        default: // server FILE SETTING LISTENER [USER PASSWORD]...
            Configuration.setConfiguration(load(request[1], file));
            Map<String, ?> settings = request[2].isEmpty() ? Map.of() : Map.of("plain.sasl.jaas.config", new Password(text(request[2])));
            return server(JaasContext.loadServerContext(new ListenerName(text(request[3])), "PLAIN", settings), request);
        }
    }

    /** Returns the server's own credentials and whether each user can authenticate. */
    static String server(JaasContext context, String[] request) throws Exception {
        Subject subject = new Subject();
        new LoginContext(context.name(), subject, callbacks -> {}, context.configuration()).login();
        StringBuilder out = new StringBuilder();
        out.append(subject.getPublicCredentials(String.class).stream().findFirst().orElse("")).append('/');
        out.append(subject.getPrivateCredentials(String.class).stream().findFirst().orElse(""));
        PlainServerCallbackHandler handler = new PlainServerCallbackHandler();
        handler.configure(Map.of(), "PLAIN", context.configurationEntries());
        for (int i = 4; i < request.length; i += 2) {
            PlainAuthenticateCallback result = new PlainAuthenticateCallback(text(request[i + 1]).toCharArray());
            handler.handle(new Callback[] {new NameCallback("user", text(request[i])), result});
            out.append(' ').append(result.authenticated());
        }
        return out.toString();
    }

    static Configuration load(String hex, Path file) throws Exception {
        Files.write(file, HEX.parseHex(hex));
        return Configuration.getInstance("JavaLoginConfig", new URIParameter(file.toUri()));
    }

    static String describe(List<AppConfigurationEntry> entries) {
        StringBuilder out = new StringBuilder();
        for (AppConfigurationEntry entry : entries) {
            TreeSet<String> options = new TreeSet<>();
            entry.getOptions().forEach((name, value) -> options.add(hex(name) + "=" + hex((String) value)));
            String flag = entry.getControlFlag().toString().replaceAll(".* ", "");
            out.append(hex(entry.getLoginModuleName())).append(' ').append(flag).append(' ').append(String.join(",", options)).append(';');
        }
        return out.toString();
    }

    static String text(String hex) { return new String(HEX.parseHex(hex), StandardCharsets.UTF_8); }

    static String hex(String text) { return text == null ? "" : HEX.formatHex(text.getBytes(StandardCharsets.UTF_8)); }
}
