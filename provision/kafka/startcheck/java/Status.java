import java.io.IOException;

/** The status text of the unit. ops recognizes a node that is held back by the prefix "waiting: ". */
final class Status {
  private String current = "";

  /** Also logs the text, unless it is unchanged. */
  void set(String text) throws InterruptedException {
    if (text.equals(current)) {
      return;
    }
    current = text;
    System.out.println(text);
    try {
      new ProcessBuilder("systemd-notify", "--status=" + text).inheritIO().start().waitFor();
    } catch (IOException e) {
      System.out.println("cannot set the unit's status: " + e.getMessage());
    }
  }
}
