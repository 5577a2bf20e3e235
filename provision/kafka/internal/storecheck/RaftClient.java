import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * The certificates that the Raft client of a running node loaded at startup, and never reloads. A store that was not recorded
 * is empty: it fails with the old files as with the new ones, and so holds up no renewal.
 */
final class RaftClient {
  private final X509Certificate[] cas;
  private final X509Certificate[] chain;

  /** Reads the files that raft_loaded wrote to the directory. */
  RaftClient(Path dir, String unit) {
    cas = read(dir.resolve(Path.of(unit).getFileName() + ".cas"));
    chain = read(dir.resolve(Path.of(unit).getFileName() + ".chain"));
  }

  private static X509Certificate[] read(Path file) {
    List<Certificate> all = new ArrayList<>();
    try {
      for (String line : Files.readAllLines(file)) {
        all.add(CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(Base64.getDecoder().decode(line))));
      }
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      all.clear();
    }
    return all.toArray(new X509Certificate[0]);
  }

  boolean trusts(Certificate[] server) {
    try {
      KeyStore anchors = KeyStore.getInstance("PKCS12");
      anchors.load(null, null);
      for (int i = 0; i < cas.length; i++) {
        anchors.setCertificateEntry("ca" + i, cas[i]);
      }
      manager(anchors).checkServerTrusted(Arrays.copyOf(server, server.length, X509Certificate[].class), "UNKNOWN"); // as in TLS 1.3
      return true;
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      return false;
    }
  }

  /** A null trust store is Java's default one. */
  boolean isTrustedBy(KeyStore trustStore) {
    try {
      manager(trustStore).checkClientTrusted(chain, "UNKNOWN");
      return true;
    } catch (GeneralSecurityException | RuntimeException e) {
      return false;
    }
  }

  private static X509TrustManager manager(KeyStore anchors) throws GeneralSecurityException {
    TrustManagerFactory managers = TrustManagerFactory.getInstance("PKIX");
    managers.init(anchors);
    return (X509TrustManager) managers.getTrustManagers()[0];
  }
}
