import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads and writes files with space-separated fields. No failure ends the check, which must also protect a broker with a full disk. */
final class StateFile {
  private static boolean warned;

  /** Returns the fields of the lines that match a pattern. */
  static List<String[]> read(Path file, Pattern line) {
    try {
      return Files.readAllLines(file, StandardCharsets.ISO_8859_1).stream().filter(line.asMatchPredicate()).map(s -> s.split(" ")).collect(Collectors.toList());
    } catch (IOException e) {
      return List.of();
    }
  }

  /** Replaces a file atomically and durably, and reports whether that succeeded. */
  static boolean write(Path file, String text) {
    try {
      Path temporary = Files.writeString(Path.of(file + ".new"), text);
      flush(temporary);
      flush(Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE).getParent());
      return true;
    } catch (IOException e) {
      if (!warned) {
        System.out.println("cannot write " + file + ": " + e);
      }
      warned = true;
      return false;
    }
  }

  static void flush(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }
}
