import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.config.types.Password;

/** The key store or the trust store of a listener. */
final class Store {
  final String setting;
  /** The path in the configuration; "" if the store is absent or inline. */
  final String location;
  private final Node node;
  private final boolean holdsKey;
  private final boolean pem;
  private final Password keyPassword;

  Store(Node node, Map<String, Object> settings, boolean holdsKey) {
    String prefix = holdsKey ? "ssl.keystore." : "ssl.truststore.";
    this.node = node;
    this.holdsKey = holdsKey;
    setting = prefix + "location";
    location = Objects.toString(settings.get(setting), "");
    pem = "PEM".equals(settings.get(prefix + "type"));
    keyPassword = (Password) settings.get("ssl.key.password");
  }

  /** Reports whether weir maintains the file as a copy of source files that something else renews. */
  boolean isCopy() {
    return location.startsWith(node.copies + "/");
  }

  private String sources() {
    return isCopy() ? location.substring(node.copies.length()) : location;
  }

  /** Returns the content that the copy should have now. */
  byte[] fromSources() throws IOException, GeneralSecurityException {
    List<byte[]> files = new ArrayList<>();
    ByteArrayOutputStream joined = new ByteArrayOutputStream();
    for (String source : sources().split(",")) {
      Path file = Path.of(source);
      if (!Files.isRegularFile(file) || Files.size(file) == 0) {
        throw new IOException(source + " is missing or empty");
      }
      files.add(Files.readAllBytes(file));
      joined.write(files.get(files.size() - 1));
    }
    String password = keyPassword == null || keyPassword.value().isEmpty() ? null : keyPassword.value();
    byte[] converted = pem ? Pem.convert(files, holdsKey, password) : new byte[0];
    return converted.length > 0 ? converted : joined.toByteArray();
  }

  /** Throws if the node could not open a file that root can. weir sets the permissions of copies and staged files itself. */
  void checkAccess() throws IOException, InterruptedException {
    if (location.isEmpty() || node.user.isEmpty() || isCopy() || !node.resolve(location).equals(Path.of(location))) {
      return;
    }
    if (!Files.exists(Path.of(location))) {
      throw new IOException("the file does not exist");
    }
    if (Path.of(location).toRealPath().toString().matches("/(home|root|tmp|var/tmp|run/user)/.*")) {
      throw new IOException("systemd hides this directory from the service");
    }
    Process test;
    try {
      test = new ProcessBuilder("setpriv", "--reuid", node.user, "--regid", node.user, "--init-groups", "sh", "-c", "test -r \"$0\" || exit 9", location).start();
    } catch (IOException e) {
      return; // util-linux before 2.32 has no setpriv
    }
    if (test.waitFor() == 9) {
      throw new IOException("the user " + node.user + " cannot read it");
    }
  }

  @Override
  public String toString() {
    return ((holdsKey ? "key store " : "trust store ") + sources()).trim();
  }
}
