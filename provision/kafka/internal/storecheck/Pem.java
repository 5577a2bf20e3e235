import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.PBEParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Rewrites PEM files in the only form that Kafka reads: a PKCS #8 key, which is encrypted if and only if ssl.key.password is
 * set. It does not call openssl, which machines need not have. The same input always gives the same output.
 */
final class Pem {
  private static final Pattern BOUNDARY = Pattern.compile("-----(BEGIN|END) ([A-Z0-9 ]+)-----");
  private static final Pattern DEK_INFO = Pattern.compile("DEK-Info: *([A-Z0-9-]+),(\\p{XDigit}+)");

  private static final int INTEGER = 0x02;
  private static final int OCTETS = 0x04;
  private static final int SEQUENCE = 0x30;
  private static final int EC_PARAMETERS = 0xa0;

  // Object identifiers in DER.
  private static final String RSA_WITH_NULL = "06092a864886f70d0101010500";
  private static final String EC = "06072a8648ce3d0201";
  private static final String PBES2 = "06092a864886f70d01050d";
  private static final String PBKDF2 = "06092a864886f70d01050c";
  private static final String PBE_SHA1_3DES = "060a2a864886f70d010c0103";
  private static final Map<String, String> DIGESTS = Map.of(
      "06082a864886f70d0207", "SHA1", "06082a864886f70d0208", "SHA224", "06082a864886f70d0209", "SHA256",
      "06082a864886f70d020a", "SHA384", "06082a864886f70d020b", "SHA512");
  private static final Map<String, String> CIPHERS = Map.of(
      "0609608648016503040102", "AES-128-CBC", "0609608648016503040116", "AES-192-CBC", "060960864801650304012a", "AES-256-CBC",
      "06082a864886f70d0307", "DES-EDE3-CBC");
  private static final Map<String, Integer> KEY_BYTES = Map.of("AES-128-CBC", 16, "AES-192-CBC", 24, "AES-256-CBC", 32, "DES-EDE3-CBC", 24);

  private Pem() {}

  /** Returns the blocks of all files, or nothing if they have none. password is null if there is none. */
  static byte[] convert(List<byte[]> files, boolean convertKeys, String password) throws GeneralSecurityException {
    StringBuilder out = new StringBuilder();
    for (byte[] file : files) {
      boolean utf16 = file.length > 1 && (file[0] & 0xfe) == 0xfe && (file[1] & 0xfe) == 0xfe;
      String text = new String(file, utf16 ? StandardCharsets.UTF_16 : StandardCharsets.ISO_8859_1);
      for (Matcher m = BOUNDARY.matcher(text); m.find(); ) {
        String type = m.group(2);
        int start = m.end();
        if (!m.group(1).equals("BEGIN") || !m.find() || !m.group().equals("-----END " + type + "-----")) {
          throw new GeneralSecurityException("a PEM block (" + type + ") is truncated");
        }
        String body = text.substring(start, m.start());
        try {
          out.append(convertKeys && type.endsWith("PRIVATE KEY") ? key(type, body, password) : block(type, decode(body)));
        } catch (RuntimeException e) {
          throw new GeneralSecurityException("a PEM block (" + type + ") is damaged");
        }
      }
    }
    return out.toString().getBytes(StandardCharsets.US_ASCII);
  }

  private static String key(String type, String body, String password) throws GeneralSecurityException {
    byte[] der = decode(body);
    Matcher legacy = DEK_INFO.matcher(body);
    boolean traditional = legacy.find();
    if ((traditional || type.startsWith("ENCRYPTED")) && password == null) {
      throw new GeneralSecurityException("the private key is encrypted, but ssl.key.password is not set");
    }
    if (traditional) {
      der = decryptTraditional(legacy.group(1), unhex(legacy.group(2)), der, password);
    } else if (type.startsWith("ENCRYPTED")) {
      List<byte[]> algorithm = children(children(der).get(0));
      if (!hex(algorithm.get(0)).equals(PBES2)) {
        return block(type, der); // Kafka decrypts the older schemes itself
      }
      der = decryptPbes2(children(algorithm.get(1)), content(children(der).get(1)), password);
    } else if (type.startsWith("OPENSSH")) {
      throw new GeneralSecurityException("the private key is in OpenSSH format");
    }
    der = pkcs8(der);
    return password == null ? block("PRIVATE KEY", der) : block("ENCRYPTED PRIVATE KEY", encrypt(der, password));
  }

  /** Wraps a PKCS #1 or SEC 1 key. The second field tells the forms apart, whatever the PEM label is. */
  private static byte[] pkcs8(byte[] key) throws GeneralSecurityException {
    List<byte[]> fields = children(key);
    byte[] algorithm;
    if (tag(fields.get(1)) == INTEGER && fields.size() >= 9) {
      algorithm = der(SEQUENCE, unhex(RSA_WITH_NULL));
    } else if (tag(fields.get(1)) == OCTETS && tag(fields.get(2)) == EC_PARAMETERS) {
      algorithm = der(SEQUENCE, unhex(EC), content(fields.get(2)));
    } else if (tag(fields.get(1)) == SEQUENCE) {
      return key;
    } else {
      throw new GeneralSecurityException("the private key is not in PKCS #8, PKCS #1 or SEC 1 form");
    }
    return der(SEQUENCE, der(INTEGER, new byte[1]), algorithm, der(OCTETS, key));
  }

  /** Decrypts the default form of OpenSSL 3 (RFC 8018), which Kafka cannot read on Java 17. */
  private static byte[] decryptPbes2(List<byte[]> parameters, byte[] data, String password) throws GeneralSecurityException {
    List<byte[]> derivation = children(parameters.get(0));
    List<byte[]> encryption = children(parameters.get(1));
    List<byte[]> pbkdf2 = children(derivation.get(1));
    byte[] last = pbkdf2.get(pbkdf2.size() - 1);
    String digest = tag(last) == SEQUENCE ? DIGESTS.get(hex(children(last).get(0))) : "SHA1";
    String cipher = CIPHERS.get(hex(encryption.get(0)));
    if (!hex(derivation.get(0)).equals(PBKDF2) || digest == null || cipher == null) {
      throw new GeneralSecurityException("the private key is not encrypted with PBKDF2 and AES-CBC or 3DES");
    }
    int iterations = new BigInteger(content(pbkdf2.get(1))).intValueExact();
    PBEKeySpec spec = new PBEKeySpec(password.toCharArray(), content(pbkdf2.get(0)), iterations, 8 * KEY_BYTES.get(cipher));
    byte[] key = SecretKeyFactory.getInstance("PBKDF2WithHmac" + digest).generateSecret(spec).getEncoded();
    return decrypt(cipher, key, content(encryption.get(1)), data);
  }

  /** Decrypts a block with a DEK-Info header, whose key comes from OpenSSL's EVP_BytesToKey. */
  private static byte[] decryptTraditional(String cipher, byte[] iv, byte[] data, String password) throws GeneralSecurityException {
    if (!KEY_BYTES.containsKey(cipher)) {
      throw new GeneralSecurityException("the private key is encrypted with the unsupported cipher " + cipher);
    }
    MessageDigest md5 = MessageDigest.getInstance("MD5");
    byte[] seed = join(password.getBytes(StandardCharsets.UTF_8), Arrays.copyOf(iv, 8));
    byte[] first = md5.digest(seed);
    return decrypt(cipher, Arrays.copyOf(join(first, md5.digest(join(first, seed))), KEY_BYTES.get(cipher)), iv, data);
  }

  private static byte[] decrypt(String name, byte[] key, byte[] iv, byte[] data) throws GeneralSecurityException {
    String algorithm = name.startsWith("AES") ? "AES" : "DESede";
    Cipher cipher = Cipher.getInstance(algorithm + "/CBC/PKCS5Padding");
    cipher.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key, algorithm), new IvParameterSpec(iv));
    return cipher.doFinal(data);
  }

  /** Uses the scheme that Kafka reads on every Java version. The copy is protected by its file mode, not by this cipher. */
  private static byte[] encrypt(byte[] key, String password) throws GeneralSecurityException {
    final String scheme = "PBEWithSHA1AndDESede";
    final int iterations = 2048;
    byte[] salt = Arrays.copyOf(MessageDigest.getInstance("SHA-256").digest(key), 8);
    Cipher cipher = Cipher.getInstance(scheme);
    cipher.init(Cipher.ENCRYPT_MODE, SecretKeyFactory.getInstance(scheme).generateSecret(new PBEKeySpec(password.toCharArray())),
        new PBEParameterSpec(salt, iterations));
    byte[] parameters = der(SEQUENCE, der(OCTETS, salt), der(INTEGER, BigInteger.valueOf(iterations).toByteArray()));
    return der(SEQUENCE, der(SEQUENCE, unhex(PBE_SHA1_3DES), parameters), der(OCTETS, cipher.doFinal(key)));
  }

  private static byte[] decode(String body) {
    return Base64.getDecoder().decode(body.replaceAll("(?m)^.*:.*$", "").replaceAll("\\s", ""));
  }

  private static String block(String type, byte[] der) {
    return "-----BEGIN " + type + "-----\n" + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der) + "\n-----END " + type + "-----\n";
  }

  private static int tag(byte[] der) {
    return der[0] & 0xff;
  }

  private static int headerLength(byte[] der, int at) {
    return der[at + 1] >= 0 ? 2 : 2 + (der[at + 1] & 0x7f);
  }

  private static byte[] content(byte[] der) {
    return Arrays.copyOfRange(der, headerLength(der, 0), der.length);
  }

  private static List<byte[]> children(byte[] der) {
    List<byte[]> all = new ArrayList<>();
    for (int at = headerLength(der, 0), end; at < der.length; at = end) {
      int header = headerLength(der, at);
      end = Math.addExact(at + header, der[at + 1] >= 0 ? der[at + 1] : new BigInteger(1, der, at + 2, header - 2).intValueExact());
      if (end > der.length) {
        throw new IllegalArgumentException("truncated DER");
      }
      all.add(Arrays.copyOfRange(der, at, end));
    }
    return all;
  }

  private static byte[] der(int tag, byte[]... parts) {
    byte[] content = join(parts);
    int n = content.length;
    byte[] length = n < 0x80 ? new byte[] {(byte) n} : n < 0x100 ? new byte[] {(byte) 0x81, (byte) n} : new byte[] {(byte) 0x82, (byte) (n >> 8), (byte) n};
    return join(new byte[] {(byte) tag}, length, content);
  }

  private static byte[] join(byte[]... parts) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  private static String hex(byte[] bytes) {
    return new BigInteger(1, join(new byte[] {1}, bytes)).toString(16).substring(1);
  }

  private static byte[] unhex(String hex) {
    byte[] bytes = new BigInteger("01" + hex, 16).toByteArray();
    return Arrays.copyOfRange(bytes, 1, bytes.length);
  }
}
