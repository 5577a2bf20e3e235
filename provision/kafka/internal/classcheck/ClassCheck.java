import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Prints one line for each reason why a server could not load its classes. It initializes no class, so no plugin code runs.
 *
 * <p>Arguments: the release directory, its link, the server's class path and a file with one reference per line. A reference is a
 * setting, a class and the setting's own class path, separated by tabs. Paths below the link are read from the release directory.
 */
final class ClassCheck {
  /** The major version of class files is the Java version plus this. */
  private static final int MAJOR_OFFSET = 44;
  private static final int JAVA = Runtime.version().feature();

  private final String release;
  private final String link;
  private final List<File> shared;
  private final List<File> plugins = new ArrayList<>();

  public static void main(String[] args) throws IOException {
    ClassCheck check = new ClassCheck(args[0], args[1], args[2]);
    for (File jar : check.plugins) {
      check.checkJar(jar);
    }
    for (String line : Files.readAllLines(Path.of(args[3]))) {
      String[] fields = line.split("\t", -1);
      check.checkClass(fields[0], fields[1], fields[2]);
    }
  }

  private ClassCheck(String release, String link, String classPath) {
    this.release = release;
    this.link = link;
    shared = expand(classPath);
    for (File dir : list(new File(release, "plugins"))) {
      plugins.addAll(list(dir));
    }
  }

  /** Reports a JAR that is damaged, or that has no class which this JVM can load. Libraries may have optional classes for newer JVMs. */
  private void checkJar(File jar) {
    int oldest = 0;
    try (ZipFile zip = new ZipFile(jar)) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        if (!isClass(entry.getName())) {
          continue;
        }
        int needs = javaVersion(zip, entry);
        if (needs <= JAVA) {
          return;
        }
        oldest = oldest == 0 ? needs : Math.min(oldest, needs);
      }
    } catch (IOException e) {
      System.out.printf("%s is not a valid JAR: %s%n", describe(jar), e.getMessage());
      return;
    }
    if (oldest > 0) {
      System.out.printf("%s was compiled for Java %d, but the machine has Java %d%n", describe(jar), oldest, JAVA);
    }
  }

  private void checkClass(String setting, String name, String ownPath) throws IOException {
    List<File> own = expand(ownPath);
    List<File> path = new ArrayList<>(own); // Kafka's ChildFirstClassLoader searches in this order
    path.addAll(shared);
    try (URLClassLoader loader = loader(path)) {
      Class.forName(name, false, loader).getDeclaredConstructors(); // links the class
      checkShadowing(setting, own);
    } catch (ClassNotFoundException e) {
      System.out.printf("%s: class %s %s%n", setting, name, whereabouts(name));
    } catch (UnsupportedClassVersionError e) {
      System.out.printf("%s: class %s needs a newer Java than the machine's Java %d%n", setting, name, JAVA);
    } catch (NoClassDefFoundError e) {
      System.out.printf("%s: class %s needs the missing class %s%n", setting, name, String.valueOf(e.getMessage()).replace('/', '.'));
    } catch (LinkageError | SecurityException e) {
      System.out.printf("%s: class %s cannot be loaded: %s%n", setting, name, e.toString().lines().findFirst().orElse(""));
    }
  }

  /** Reports plugin JARs that would replace Kafka's classes in a child-first class loader. */
  private void checkShadowing(String setting, List<File> own) throws IOException {
    try (URLClassLoader kafka = loader(expand(release + "/libs/*"))) {
      for (File jar : own) {
        entries(jar).stream()
            .filter(name -> plugins.contains(jar) && isClass(name) && name.startsWith("org/apache/kafka/") && kafka.findResource(name) != null)
            .findFirst()
            .ifPresent(name -> System.out.printf("%s: %s would shadow Kafka's own %s%n", setting, describe(jar), name));
      }
    }
  }

  private String whereabouts(String name) {
    for (File jar : plugins) {
      if (entries(jar).contains(name.replace('.', '/') + ".class")) {
        return "is in the isolated plugin " + jar.getParentFile().getName() + ", which is not on this setting's class path";
      }
    }
    return "was not found in Kafka or in any plugin";
  }

  private static List<String> entries(File jar) {
    List<String> names = new ArrayList<>();
    try (ZipFile zip = new ZipFile(jar)) {
      zip.stream().forEach(entry -> names.add(entry.getName()));
    } catch (IOException e) {
      // checkJar reports it
    }
    return names;
  }

  private static boolean isClass(String name) {
    return name.endsWith(".class") && !name.startsWith("META-INF/") && !name.endsWith("module-info.class");
  }

  private static int javaVersion(ZipFile zip, ZipEntry entry) throws IOException {
    try (DataInputStream in = new DataInputStream(zip.getInputStream(entry))) {
      return (int) (in.readLong() & 0xffff) - MAJOR_OFFSET; // after the magic number and the minor version
    }
  }

  private static String describe(File jar) {
    return jar.getName() + " of plugin " + jar.getParentFile().getName();
  }

  private List<File> expand(String classPath) {
    List<File> all = new ArrayList<>();
    for (String entry : classPath.split(":")) {
      entry = entry.startsWith(link + "/") ? release + entry.substring(link.length()) : entry;
      if (entry.endsWith("/*")) {
        all.addAll(list(new File(entry).getParentFile()));
      } else if (!entry.isEmpty()) {
        all.add(new File(entry));
      }
    }
    return all;
  }

  private static List<File> list(File dir) {
    File[] files = dir.listFiles();
    if (files == null) {
      return List.of();
    }
    Arrays.sort(files);
    return List.of(files);
  }

  private static URLClassLoader loader(List<File> path) throws IOException {
    List<URL> urls = new ArrayList<>();
    for (File file : path) {
      urls.add(file.toURI().toURL());
    }
    return new URLClassLoader(urls.toArray(new URL[0]), ClassLoader.getPlatformClassLoader());
  }
}
