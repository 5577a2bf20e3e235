import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.UnrecoverableKeyException;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.crypto.BadPaddingException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;

/** One TLS listener of a node. It loads the stores as Kafka does, and tests them with handshakes in memory. */
final class Listener {
  enum Role {
    /** The node serves applications, whose trust stores are unknown here. */
    CLIENTS,
    /** The node serves other nodes and connects to them with the same settings. */
    PEERS,
    /** The node only connects: a broker to dedicated controllers. */
    OUTBOUND
  }

  /** The kinds of faults, causes before their consequences. */
  enum Fault { LOAD, KEY, VALIDITY, USAGE, NAME, TRUST }

  private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
  private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
  private static final String ANY_USAGE = "2.5.29.37.0";
  /** Holds a handshake flight that lists several hundred CAs. */
  private static final int BUFFER_BYTES = 256 << 10;
  private static final int MAX_HANDSHAKE_STEPS = 1000;

  final String name;
  final Store key;
  final Store trust;
  private final Node node;
  private final Role role;
  private final String host;
  private final Map<String, Object> settings;
  private final DefaultSslEngineFactory factory = new DefaultSslEngineFactory();
  private Map<Fault, String> faults;
  private Certificate[] presented;

  Listener(Node node, String name, Role role, String host, Map<String, Object> settings) {
    this(node, name, role, host, settings, new Store(node, settings, true), new Store(node, settings, false));
    for (Store store : List.of(key, trust)) {
      if (!store.location.isEmpty()) {
        settings.put(store.setting, node.resolve(store.location).toString());
      }
    }
  }

  private Listener(Node node, String name, Role role, String host, Map<String, Object> settings, Store key, Store trust) {
    this.node = node;
    this.name = name;
    this.role = role;
    this.host = host;
    this.settings = settings;
    this.key = key;
    this.trust = trust;
  }

  /** Returns the listener with other files for its stores, given by configured location. */
  Listener using(Map<String, Path> files) {
    Map<String, Object> next = new HashMap<>(settings);
    for (Store store : List.of(key, trust)) {
      if (files.containsKey(store.location)) {
        next.put(store.setting, files.get(store.location).toString());
      }
    }
    return next.equals(settings) ? this : new Listener(node, name, role, host, next, key, trust);
  }

  boolean sameAs(Listener other) {
    return node.unit.equals(other.node.unit) && name.equals(other.name);
  }

  boolean isFatal(Fault fault) {
    switch (role) {
      case PEERS: return true;
      case OUTBOUND: return fault == Fault.LOAD || mutual() && fault != Fault.TRUST;
      default: return fault == Fault.LOAD || fault == Fault.KEY;
    }
  }

  private boolean mutual() {
    return "required".equals(settings.get("ssl.client.auth"));
  }

  /**
   * Returns the first fault that the old stores do not have. In a running cluster the old stores also stand in for those of
   * the other nodes, which must accept the new certificate and be accepted by the new trust store.
   */
  Optional<String> regression(Listener old, boolean running) {
    if (old == this || old.faults().containsKey(Fault.LOAD) || old.faults().containsKey(Fault.KEY) && !faults().containsKey(Fault.LOAD)) {
      return Optional.empty();
    }
    Optional<String> fault = faults().keySet().stream().filter(f -> !old.faults().containsKey(f)).findFirst().map(faults::get);
    // weir rotates its own CA in several steps, of which this would see only the last.
    if (fault.isPresent() || !running || role == Role.CLIENTS || !key.isCopy() && !trust.isCopy() || !old.faults().isEmpty()) {
      return fault;
    }
    try {
      connect(this, old);
      if (role == Role.PEERS) {
        connect(old, this);
      }
      return Optional.empty();
    } catch (SSLException e) {
      return Optional.of(key + " and " + trust + ": nodes with the old and the new files would not trust each other;"
          + " keep both CAs in all trust stores until every node has its new certificate");
    }
  }

  /**
   * Returns why a running Raft client, which works with the old stores of this controller listener, could not reconnect once
   * the listener has reloaded the new ones.
   */
  Optional<String> regression(Listener old, RaftClient client) {
    if (old == this || !node.servesRaft(name) || !works() || !old.works()) {
      return Optional.empty();
    }
    if (client.trusts(old.presented) && !client.trusts(presented)) {
      return Optional.of(key + ": running Raft clients would reject it with the trust store that they loaded at startup;"
          + " add the new CA to every trust store and run ops up first");
    }
    if (client.isTrustedBy(old.factory.truststore()) && !client.isTrustedBy(factory.truststore())) {
      return Optional.of(trust + ": it would reject the certificates that running Raft clients loaded at startup;"
          + " replace the certificates and run ops up first");
    }
    return Optional.empty();
  }

  private boolean works() {
    return !faults().containsKey(Fault.LOAD) && presented != null;
  }

  Map<Fault, String> faults() {
    if (faults == null) {
      faults = new EnumMap<>(Fault.class);
      if (load() && (factory.keystore() != null || role != Role.OUTBOUND)) {
        checkCertificate();
        if (role != Role.CLIENTS) {
          attempt(Fault.TRUST, key + " is not accepted by " + trust, () -> connect(this, this));
        }
      }
    }
    return faults;
  }

  private boolean load() {
    if (!attempt(Fault.LOAD, key.toString(), key::checkAccess) || !attempt(Fault.LOAD, trust.toString(), trust::checkAccess)) {
      return false;
    }
    try {
      factory.configure(settings);
      return true;
    } catch (RuntimeException e) {
      String cause = rootCause(e).replace("Certificate chain is not valid", "the chain is out of order: each certificate must be followed by its issuer");
      faults.put(Fault.LOAD, "Kafka cannot load " + (keyStoreLoads() ? trust : key) + ": " + cause);
      return false;
    }
  }

  private boolean keyStoreLoads() {
    Map<String, Object> withoutTrust = new HashMap<>(settings);
    withoutTrust.keySet().removeIf(setting -> setting.startsWith("ssl.truststore."));
    try {
      new DefaultSslEngineFactory().configure(withoutTrust);
      return true;
    } catch (RuntimeException e) {
      return false;
    }
  }

  /** Checks the certificate that a handshake presents, because a key store may hold several. */
  private void checkCertificate() {
    Certificate[] chain;
    try {
      chain = present("");
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      String cause = rootCause(e);
      faults.put(Fault.KEY, key + ": " + (cause.matches("(?i).*signature.*") ? "the private key does not match the certificate" : "TLS handshakes fail: " + cause));
      return;
    }
    presented = chain;
    X509Certificate leaf = (X509Certificate) chain[0];
    attempt(Fault.VALIDITY, key.toString(), () -> checkValidity(leaf));
    attempt(Fault.USAGE, key.toString(), () -> checkUsage(leaf));
    boolean verified = role == Role.CLIENTS || role == Role.PEERS && !identification().isEmpty();
    if (verified && !host.isEmpty()) {
      attempt(Fault.NAME, key + ": the certificate is not valid for " + host, () -> present("https"));
    }
  }

  private static void checkValidity(X509Certificate c) throws GeneralSecurityException {
    if (Instant.now().isAfter(c.getNotAfter().toInstant())) {
      throw new GeneralSecurityException("the certificate expired at " + c.getNotAfter().toInstant());
    }
    if (Instant.now().isBefore(c.getNotBefore().toInstant())) {
      throw new GeneralSecurityException("the certificate is not valid before " + c.getNotBefore().toInstant());
    }
  }

  private void checkUsage(X509Certificate c) throws GeneralSecurityException {
    List<String> usages = c.getExtendedKeyUsage();
    if (usages == null || usages.contains(ANY_USAGE)) {
      return;
    }
    if (role != Role.OUTBOUND && !usages.contains(SERVER_AUTH)) {
      throw new GeneralSecurityException("the certificate does not have the extended key usage serverAuth");
    }
    if (role != Role.CLIENTS && mutual() && !usages.contains(CLIENT_AUTH)) {
      throw new GeneralSecurityException("the certificate does not have the extended key usage clientAuth");
    }
  }

  /** Returns the chain that the listener presents to a client that trusts exactly the certificates of the key store. */
  private Certificate[] present(String identification) throws GeneralSecurityException, IOException {
    KeyStore own = factory.keystore();
    if (own == null) {
      throw new GeneralSecurityException("ssl.keystore.location is not set");
    }
    KeyStore anchors = KeyStore.getInstance("PKCS12");
    anchors.load(null, null);
    for (String alias : Collections.list(own.aliases())) {
      if (own.isKeyEntry(alias) && own.getCertificate(alias) != null) {
        anchors.setCertificateEntry(alias, own.getCertificate(alias));
      }
    }
    if (anchors.size() == 0) {
      throw new GeneralSecurityException("it has no private key");
    }
    TrustManagerFactory managers = TrustManagerFactory.getInstance("PKIX");
    managers.init(anchors);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, managers.getTrustManagers(), null);
    SSLEngine client = context.createSSLEngine(host, 0);
    client.setUseClientMode(true);
    SSLParameters parameters = client.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm(identification);
    client.setSSLParameters(parameters);
    SSLEngine server = factory.createServerSslEngine("", 0);
    server.setNeedClientAuth(false);
    handshake(client, server);
    return client.getSession().getPeerCertificates();
  }

  private String identification() {
    return Objects.toString(settings.get("ssl.endpoint.identification.algorithm"), "");
  }

  /** Tests mutual trust; names are checked separately. A client without a host name resumes no earlier session. */
  private static void connect(Listener client, Listener server) throws SSLException {
    if (server.factory.keystore() != null) {
      handshake(client.factory.createClientSslEngine(null, -1, ""), server.factory.createServerSslEngine(null, -1));
    }
  }

  private static void handshake(SSLEngine client, SSLEngine server) throws SSLException {
    ByteBuffer toServer = ByteBuffer.allocate(BUFFER_BYTES);
    ByteBuffer toClient = ByteBuffer.allocate(BUFFER_BYTES);
    ByteBuffer data = ByteBuffer.allocate(BUFFER_BYTES);
    client.beginHandshake();
    server.beginHandshake();
    for (int i = 0; i < MAX_HANDSHAKE_STEPS; i++) {
      if (step(client, toClient, toServer, data) & step(server, toServer, toClient, data)) {
        return;
      }
    }
    throw new SSLException("the handshake did not finish");
  }

  /** Advances one side of a handshake, and reports whether it has finished. */
  private static boolean step(SSLEngine engine, ByteBuffer in, ByteBuffer out, ByteBuffer data) throws SSLException {
    HandshakeStatus status = engine.getHandshakeStatus();
    if (status == HandshakeStatus.NEED_TASK) {
      engine.getDelegatedTask().run();
    } else if (status == HandshakeStatus.NEED_WRAP) {
      engine.wrap(ByteBuffer.allocate(0), out);
    } else if (status == HandshakeStatus.NEED_UNWRAP) {
      engine.unwrap(in.flip(), data);
      in.compact();
    }
    return status == HandshakeStatus.NOT_HANDSHAKING;
  }

  private interface Test {
    void run() throws Exception;
  }

  private boolean attempt(Fault fault, String subject, Test test) {
    try {
      test.run();
      return true;
    } catch (Exception e) {
      faults.put(fault, subject + ": " + rootCause(e));
      return false;
    }
  }

  static String rootCause(Throwable e) {
    while (e.getCause() != null && e.getCause().getMessage() != null) {
      e = e.getCause();
    }
    if (e instanceof BadPaddingException || e instanceof UnrecoverableKeyException) {
      return "the password is wrong";
    }
    return e.getMessage() == null || e instanceof FileSystemException ? e.toString() : e.getMessage();
  }
}
