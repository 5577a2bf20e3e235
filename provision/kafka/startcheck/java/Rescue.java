import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;

/** Holds the broker back until the committed records that it would truncate as a follower are saved. */
final class Rescue {
  private final Options options;
  private final LogDirs logs;
  private final Leaders leaders;
  private final SavedFiles files;
  private final Status status = new Status();
  /** The tails that have been read, and the offset from which each replica is saved, so that a wait reads no log. */
  private final Map<Replica, Tail> tails = new HashMap<>();
  private final Map<Replica, Long> offsets = new HashMap<>();

  Rescue(Options options, LogDirs logs) {
    this.options = options;
    this.logs = logs;
    leaders = new Leaders(options, logs);
    files = new SavedFiles(logs.inUse());
  }

  void run() throws Exception {
    leaders.compare();
    if (leaders.diverged.isEmpty()) {
      return;
    }
    // If this process dies while the marker exists, the script runs it again instead of starting the broker.
    StateFile.write(options.state("saving"), "");
    options.state("waiting").toFile().delete();
    status.set("saving the committed records that the leaders do not have");
    while (!saveAll()) {
      if (options.overridden()) {
        System.out.println("the wait has ended; the broker starts, and truncates records that are not saved");
        break;
      }
      Thread.sleep(StartCheck.POLL_MS);
      if (logs.haveChanged()) {
        System.exit(StartCheck.FILES_CHANGED);
      }
      leaders.compare();
    }
    Files.deleteIfExists(options.state("saving"));
  }

  /** Saves as many replicas as it can, and reports whether none is left. */
  private boolean saveAll() throws InterruptedException {
    String firstFailure = null;
    for (Replica replica : logs.all()) {
      Long offset = leaders.diverged.get(replica);
      if (offset == null) {
        continue;
      }
      try {
        files.save(tail(replica, offset));
      } catch (IOException e) {
        if (firstFailure == null) {
          firstFailure = replica.partition + " from offset " + offset + ", which its leader does not have: " + e;
        }
      }
    }
    if (firstFailure != null) {
      status.set("waiting: cannot save the committed records of " + firstFailure + "; the broker starts once "
          + options.server.getProperty("log.dirs") + " has room for them");
    }
    return firstFailure == null;
  }

  private Tail tail(Replica replica, long offset) throws IOException {
    if (offsets.getOrDefault(replica, Long.MAX_VALUE) > offset) {
      tails.put(replica, new Tail(replica, offset));
      offsets.put(replica, offset);
    }
    return tails.get(replica);
  }
}
