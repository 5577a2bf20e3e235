// Managed by weir. Changes are overwritten.
package weir;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallback;
import org.jose4j.http.Get;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.jwt.MalformedClaimException;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.jwt.consumer.JwtConsumer;
import org.jose4j.jwt.consumer.JwtConsumerBuilder;
import org.jose4j.jwx.JsonWebStructure;
import org.jose4j.keys.resolvers.JwksVerificationKeyResolver;
import org.jose4j.keys.resolvers.VerificationKeyResolver;
import org.jose4j.lang.JoseException;
import org.jose4j.lang.UnresolvableKeyException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Validates signed JWTs for SASL/OAUTHBEARER. It never makes the broker's start depend on the identity provider. */
public final class TokenValidator implements AuthenticateCallbackHandler {
  /** No certificate subject and no SCRAM username that weir creates starts with this. */
  private static final String NAME_PREFIX = "oauth:";
  private static final int CLOCK_SKEW_SECONDS = 30;
  private static final int MAX_LOGGED_CHARS = 400;
  private static final Logger LOG = LoggerFactory.getLogger(TokenValidator.class);
  /** Kafka creates one handler for each network thread; they share the keys of a URL. */
  private static final Map<String, SigningKeys> KEYS = new ConcurrentHashMap<>();

  private JwtConsumer consumer;
  private String principalClaim;

  @Override
  public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
    SigningKeys keys = KEYS.computeIfAbsent((String) configs.get("sasl.oauthbearer.jwks.endpoint.url"),
        url -> new SigningKeys(url, Path.of((String) configs.get("weir.oauth.keys.file")), (String) configs.get("weir.oauth.ca.file")));
    List<?> audiences = (List<?>) configs.get("sasl.oauthbearer.expected.audience");
    principalClaim = (String) configs.get("sasl.oauthbearer.sub.claim.name");
    consumer = new JwtConsumerBuilder()
        .setVerificationKeyResolver(keys)
        .setExpectedIssuer(true, (String) configs.get("sasl.oauthbearer.expected.issuer"))
        .setExpectedAudience(true, audiences.toArray(new String[0]))
        .setRequireExpirationTime()
        .setAllowedClockSkewInSeconds(CLOCK_SKEW_SECONDS)
        .build();
  }

  @Override
  public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
    for (Callback callback : callbacks) {
      if (!(callback instanceof OAuthBearerValidatorCallback)) {
        throw new UnsupportedCallbackException(callback); // Kafka then ignores the client's SASL extensions
      }
      validate((OAuthBearerValidatorCallback) callback);
    }
  }

  private void validate(OAuthBearerValidatorCallback callback) {
    String value = callback.tokenValue();
    try {
      JwtClaims claims = consumer.processToClaims(value);
      String name = claims.getStringClaimValue(principalClaim);
      if (name == null || name.isEmpty() || name.chars().anyMatch(Character::isISOControl)) {
        throw new MalformedClaimException("the claim " + principalClaim + " is missing or invalid");
      }
      callback.token(new Token(value, NAME_PREFIX + name, claims.getExpirationTime().getValueInMillis()));
    } catch (InvalidJwtException e) {
      reject(callback, e.getErrorDetails().stream().map(error -> error.getErrorMessage()).collect(Collectors.joining("; ")));
    } catch (MalformedClaimException | RuntimeException e) {
      reject(callback, e.toString());
    }
  }

  /** Logs the reason on one line and without the token, which may be valid elsewhere. */
  private static void reject(OAuthBearerValidatorCallback callback, String reason) {
    String line = reason.replace(callback.tokenValue(), "[token]").replaceAll("\\p{Cntrl}", " ");
    LOG.info("Rejected an OAuth token: {}", line.substring(0, Math.min(line.length(), MAX_LOGGED_CHARS)));
    callback.error("invalid_token", null, null);
  }

  @Override
  public void close() {}

  private static final class Token implements OAuthBearerToken {
    private final String value;
    private final String name;
    private final long expiresMs;

    Token(String value, String name, long expiresMs) {
      this.value = value;
      this.name = name;
      this.expiresMs = expiresMs;
    }

    @Override public String value() { return value; }
    @Override public Set<String> scope() { return Set.of(); }
    @Override public long lifetimeMs() { return expiresMs; }
    @Override public String principalName() { return name; }
    @Override public Long startTimeMs() { return null; }
  }

  /** The provider's public keys. They are fetched in the background and saved, and kept while the provider is down. */
  private static final class SigningKeys implements VerificationKeyResolver {
    /** Bounds how long a key that the provider has withdrawn is still accepted. */
    private static final long REFRESH_SECONDS = 300;
    private static final long RETRY_SECONDS = 15;
    /** Limits the requests that clients can cause by sending tokens with unknown keys. */
    private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** Bounds the wait of a network thread, which serves other clients too. */
    private static final long WAIT_MILLIS = 1000;
    private static final int REQUEST_TIMEOUT_MILLIS = 10_000;

    private final String url;
    private final Path file;
    private final String caFile;
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor(task -> {
      Thread thread = new Thread(task, "weir-jwks-refresh");
      thread.setDaemon(true);
      return thread;
    });
    private volatile List<JsonWebKey> keys = List.of();
    private Future<?> requested;
    private long requestedAt;

    SigningKeys(String url, Path file, String caFile) {
      this.url = url;
      this.file = file;
      this.caFile = caFile;
      try {
        keys = parse(Files.readString(file));
      } catch (NoSuchFileException e) {
        LOG.info("No signing keys of {} have been saved yet", url);
      } catch (IOException | JoseException | RuntimeException e) {
        LOG.warn("Ignoring the saved signing keys in {}: {}", file, e.toString());
      }
      executor.execute(this::poll);
    }

    private void poll() {
      executor.schedule(this::poll, refresh() ? REFRESH_SECONDS : RETRY_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public Key resolveKey(JsonWebSignature signature, List<JsonWebStructure> nesting) throws UnresolvableKeyException {
      try {
        return select(signature, nesting);
      } catch (UnresolvableKeyException e) {
        awaitRefresh(); // the provider may have rotated its keys
        return select(signature, nesting);
      }
    }

    private Key select(JsonWebSignature signature, List<JsonWebStructure> nesting) throws UnresolvableKeyException {
      JwksVerificationKeyResolver resolver = new JwksVerificationKeyResolver(keys);
      resolver.setDisambiguateWithVerifySignature(true);
      return resolver.resolveKey(signature, nesting);
    }

    /** Requests the keys unless that was done recently, and waits until at most WAIT_MILLIS after the request. */
    private void awaitRefresh() {
      Future<?> request;
      long remaining;
      synchronized (this) {
        long now = System.nanoTime();
        if (requested == null || requested.isDone() && now - requestedAt > MIN_INTERVAL_NANOS) {
          requested = executor.submit(this::refresh);
          requestedAt = now;
        }
        request = requested;
        remaining = WAIT_MILLIS - TimeUnit.NANOSECONDS.toMillis(now - requestedAt);
      }
      try {
        request.get(remaining, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (ExecutionException | TimeoutException e) {
        LOG.debug("The signing keys of {} did not arrive in time", url);
      }
    }

    private boolean refresh() {
      try {
        String text = client().get(url).getBody();
        keys = parse(text);
        Path next = Path.of(file + ".new");
        Files.writeString(next, text);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        return true;
      } catch (IOException | GeneralSecurityException | JoseException | RuntimeException e) {
        LOG.warn("Cannot refresh the signing keys from {}; keeping {} keys: {}", url, keys.size(), e.toString());
        return false;
      }
    }

    private Get client() throws IOException, GeneralSecurityException {
      Get get = new Get();
      get.setRetries(0);
      get.setConnectTimeout(REQUEST_TIMEOUT_MILLIS);
      get.setReadTimeout(REQUEST_TIMEOUT_MILLIS);
      if (caFile != null) {
        try (InputStream in = Files.newInputStream(Path.of(caFile))) {
          get.setTrustedCertificates(CertificateFactory.getInstance("X.509").generateCertificates(in).toArray(new X509Certificate[0]));
        }
      }
      return get;
    }

    /** Drops symmetric keys: anyone who can read the key set could sign with them. */
    private static List<JsonWebKey> parse(String text) throws JoseException {
      return new JsonWebKeySet(text).getJsonWebKeys().stream().filter(key -> key instanceof PublicJsonWebKey).collect(Collectors.toList());
    }
  }
}
