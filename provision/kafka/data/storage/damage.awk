# Evaluates the lines of damage.sh, which come in this order: "removed DIRECTORY", "open FD TARGET pos: POSITION" or "escaped", "corrupt PATH",
# "entered DIRECTORY" followed by its "denied PATH" lines, and "file DIRECTORY PATH TYPE BYTES BLOCKS UID MODE MTIME".
# Files are keyed by their path in the log directory, because the target of an open file has its symbolic links resolved.
BEGIN {
  metadata = "__cluster_metadata-0"
  # On a compressing file system, every segment looks sparse.
  sparse_left = max_sparse = 50
  suffixed = ".-[0-9]+\\.[^.]+-(delete|future|stray)$"
  min_window = 1024
  max_windows = 16
  uuid_length = 22
  max_text_bytes = 65536
  watermarks = "replication-offset-checkpoint"
  # A broker writes the high watermarks of all its directories together.
  max_checkpoint_lag_seconds = 60
}

# The descriptor tells a segment from its compacted successor, which has the same name.
function damaged(name, file, problem) {
  if (!reported[name]++) print "log", (name in home ? home[name] : name in assigned ? assigned[name] : (parent[name], "") in directory ? parent[name] : first), file, problem, descriptor[file]
}

function required(name, file) {
  if (!(file in bytes)) damaged(name, file, "is missing")
  else if (bytes[file] == 0) damaged(name, file, "is empty")
}

function required_checkpoint(dir, name) {
  if (!((dir, name) in checkpoint)) print "checkpoint", dir, name, "is missing"
}

# sparse divides a segment into windows of half the unallocated bytes, so that a hole covers at least one of them.
function sparse(dir, file, unallocated,    window, windows) {
  window = int(unallocated / 32) * 16
  if (window >= min_window && position[file] / window <= max_windows) windows = position[file] / window
  printf "sparse\t%s\t%s\t%d %d\n", dir, file, window, windows
}

# words returns a file's words, without comments, or "?" if the node has just removed the file.
function words(path,    line, all, status) {
  while ((status = (getline line <path)) > 0) if (line !~ /^#/) all = all " " line
  close(path)
  gsub(/[ \t\r]*=[ \t]*/, "=", all); gsub(/[ \t\r]+/, " ", all)
  return status < 0 ? "?" : all " "
}

# incomplete reports whether Kafka would reject one of the text files that it parses when it starts.
function incomplete(base, text) {
  if (text == "?") return 0
  if (base == "quorum-state") return text !~ /[}] *$/
  if (match(text, / directory\.id=[^ ]*/) && RLENGTH < length(" directory.id=") + uuid_length) return 1
  return text !~ / broker\.id=[0-9]/ && (text !~ / version=1 / || text !~ / node\.id=[0-9]/ || text !~ / cluster\.id=[^ ]/)
}

# truncated reports whether a checkpoint lacks some of its entries, which have the given number of fields. It notes the replicas in the newest high watermarks.
function truncated(dir, file, fields,    path, line, word, lines, total, entries, name) {
  path = dir "/" file
  while ((getline line <path) > 0) {
    total += split(line, word, " ")
    if (++lines == 2) entries = word[1]
    if (lines <= 2 || file != watermarks) continue
    name = word[1] "-" word[2]
    if (!(name in assigned) || written[dir] > written[assigned[name]]) assigned[name] = dir
  }
  close(path)
  return total > 1 && total != 2 + fields * entries
}

# misplaced reports the replicas that the broker serves, but whose segments are not in their directories. A checkpoint omits a replica that
# was just created, and lists one that was just deleted. It keeps listing the last replicas that a log directory had, because Kafka then stops
# writing it. A finding therefore also takes an open file that has left the log directory, or an unlisted replica that is older than the checkpoint.
function misplaced(    name, dir, other, others, oldest_other, missing, n) {
  for (name in open_dir) if (!(name in assigned) && name != metadata) {
    other = name
    if (!others++ || changed[name] < oldest_other) oldest_other = changed[name] + 0
  }
  for (name in assigned) {
    dir = assigned[name]
    if (name in open_dir || name in marked || name in ignored || written[dir] < last_written - max_checkpoint_lag_seconds) continue
    if (name in home) {
      if (escaped) damaged(name, name, "has lost its segments")
    } else if (escaped || (others && oldest_other < written[dir])) missing[++n] = name
  }
  for (name in missing) {
    if (n == 1 && others == 1 && !escaped && (assigned[missing[1]], other) in directory) {
      print "log", assigned[missing[1]], missing[1], "was renamed to " other
      delete rejected[assigned[missing[1]], other]
    } else damaged(missing[name], missing[name], "is missing")
  }
}

# escaped_segments names the segments that were moved out of the log directory without their indexes.
function escaped_segments(    file, segment, part) {
  for (file in bytes) {
    segment = file
    split(file, part, "/")
    if (sub(/\.(time)?index$/, ".log", segment) && part[1] in open_dir && !(segment in bytes) && (!(part[1] in lost) || segment < lost[part[1]])) lost[part[1]] = segment
  }
  for (file in lost) damaged(file, lost[file], "is missing")
}

# denial classifies a file that the service's user cannot use.
function denial(dir, file, type, owner, mode,    needed) {
  needed = type == "d" ? "^.rwx" : file ~ /\.log$|index$|^\.lock$/ ? "^.rw" : "^.r"
  if (uid != 0 && owner != uid) return "owner" OFS dir OFS file OFS "is owned by uid " owner
  if (mode !~ needed) return "mode" OFS dir OFS file OFS "has the mode " mode ", so the node cannot use it"
  return "readonly" OFS dir OFS file OFS "is immutable, or on a read-only file system"
}

$1 == "listed" { listings++ }

$1 == "removed" { removed[$2] = 1 }

$1 == "escaped" { escaped = 1 }

$1 == "entered" { entered = $2 }

$1 == "denied" { denied[entered, $2] = 1 }

$1 == "open" {
  unlinked = sub(/ \(deleted\)$/, "", $3)
  n = split($3, part, "/")
  if (part[n] !~ /^[0-9]+\.log/ || part[n] ~ /\.(deleted|cleaned|swap)$/ || part[n - 1] ~ suffixed) next
  dir = substr($3, 1, match($3, "/[^/]*/[^/]*$") - 1)
  if (dir in removed) { ignored[part[n - 1]] = 1; next }
  open_dir[part[n - 1]] = 1
  if (part[n - 1] !~ /-[0-9]+$/) next
  if (sub(/\.log.+/, ".log", part[n])) unlinked = 1 # renamed
  parent[part[n - 1]] = dir
  file = part[n - 1] "/" part[n]
  opened[++segments] = file; log_of[file] = part[n - 1]; descriptor[file] = $2; position[file] = $5 + 0; deleted[file] = unlinked
  if (file > active[part[n - 1]]) active[part[n - 1]] = file
}

$1 == "corrupt" { corrupt[$2] = 1 }

$1 == "nojournal" { print }

$1 == "file" {
  split($3, part, "/"); name = part[1]; base = part[2]
  if ($4 == "d" && base == "") {
    directory[$2, name] = 1
    if (name ~ suffixed) marked[substr(name, 1, match(name, /\.[^.]*$/) - 1)] = 1
    else if (name !~ /^$|^remote-log-index-cache$/ && (!match(name, /.-[0-9]+$/) || substr(name, RSTART + 2) + 0 >= 2 ^ 31)) rejected[$2, name] = 1
  }
  if (name != "" && name !~ /-[0-9]+$|-checkpoint$|^meta\.properties$|^\.lock$/) next
  if (base != "" && base !~ /^[0-9-]+\.[a-z]+$|^leader-epoch-checkpoint$|^partition\.metadata$|^quorum-state$/) next
  usable = substr($8, 6, 1) == "w" || (name == "meta.properties" && substr($8, 8, 1) == "r")
  if (uid != 0 && $7 != uid && !usable && !foreign[$2, name]++) print "owner", $2, ($3 == "" ? "." : $3), "is owned by uid " $7
  if (($2, $3) in denied && !(($2, name) in unusable)) unusable[$2, name] = denial($2, ($3 == "" ? "." : $3), $4, $7, $8)
  if ($4 == "d" && base == "") changed[name] = $9 + 0
  if (name == watermarks) written[$2] = $9 + 0
  if (name == watermarks && $9 > last_written) last_written = $9 + 0
  if (name == "meta.properties") identity[$2] = $5
  if (name ~ /-checkpoint$/) checkpoint[$2, name] = 1
  if ($4 == "l") reported[name] = 1 # its files are not listed
  home[name] = $2; bytes[$3] = $5 + 0
  if (base ~ /\.log$/) {
    used[$2] = 1
    if (!(name in oldest) || base < oldest[name]) oldest[name] = base
    if ($6 * 512 < $5 && (name == metadata || (position[$3] > 0 && sparse_left-- > 0))) sparse($2, $3, position[$3] - $6 * 512)
  }
  if (base ~ /\.checkpoint$/ && name == metadata) {
    if ($5 == 0) damaged(name, $3, "is empty")
    if (base > snapshot) snapshot = base
  }
  if ($5 == 0 && base ~ /^partition\.metadata$|^quorum-state$/) print "empty", $2, $3, "is empty"
  if ($4 != "f" || $5 == 0) next
  if (name ~ /-offset-checkpoint$/ && truncated($2, $3, 3)) print "checkpoint", $2, $3, "is incomplete"
  if (base == "leader-epoch-checkpoint" && truncated($2, $3, 2)) damaged(name, $3, "is incomplete")
  if ($5 > max_text_bytes) next
  if (name == "meta.properties" && incomplete(name, words($2 "/" $3))) print "identity", $2, $3, "is incomplete"
  if (base == "quorum-state" && incomplete(base, words($2 "/" $3))) damaged(name, $3, "is incomplete")
  if (base == "partition.metadata" && $5 < length("version: 0 topic_id: ") + uuid_length) damaged(name, $3, "is incomplete")
}

END {
  has_metadata = metadata in active || (escaped && kraft && !(metadata in ignored))
  if (has_metadata && !(metadata in oldest) && !reported[metadata]++) print "nolog", first, metadata, "has no segment"
  if (metadata in oldest && substr(oldest[metadata], 1, 20) + 0 > substr(snapshot, 1, 20) + 0) damaged(metadata, metadata, "has no snapshot")
  if (bytes[metadata "/" snapshot] > 0 && snapshot != "") print "snapshot", home[metadata], metadata "/" snapshot
  # In ZooKeeper mode, a broker writes a missing meta.properties or partition.metadata again.
  for (dir in used) {
    if (dir in identity ? identity[dir] == 0 : kraft) print "identity", dir, "meta.properties", (dir in identity ? "is empty" : "is missing")
  }
  # A broker creates its checkpoints when it starts, and halts if it reads one that has been deleted since. Kafka 0.8 runs no cleaner.
  for (name in active) if (name != metadata && name in home) serving[home[name]] = 1
  for (dir in serving) {
    required_checkpoint(dir, "replication-offset-checkpoint")
    if (dir in identity && !no_cleaner) required_checkpoint(dir, "cleaner-offset-checkpoint")
  }
  for (i = 1; i <= segments; i++) {
    file = opened[i]; name = log_of[file]
    if (deleted[file] || !(file in bytes)) damaged(name, file, "is missing")
    else if (bytes[file] < position[file]) damaged(name, file, "was truncated")
    else if (file in corrupt) damaged(name, file, "is corrupt")
  }
  for (name in active) if (position[active[name]] > 0) {
    stem = substr(active[name], 1, length(active[name]) - 4)
    if (kraft && name != metadata) required(name, name "/partition.metadata")
    # The active indexes are preallocated and mapped, so a truncated one fails the next append. Closing the segment recreates a deleted one
    # with zeros, which only slows down lookups by offset, but dates the segment to 1970. Kafka 0.8 has no time index and no meta.properties.
    if ((stem ".index") in bytes) required(name, stem ".index")
    if (name in home && home[name] in identity) required(name, stem ".timeindex")
  }
  if (logs == "*") misplaced()
  if (escaped) escaped_segments()
  # A running broker has already closed the segments of a directory that it took offline, and does not write to it again.
  for (name in active) if (name in home) in_use[home[name]] = 1
  for (entry in unusable) {
    split(entry, part, SUBSEP)
    if (!(entry in foreign) && (part[1] in in_use || !segments)) print unusable[entry]
  }
  for (entry in rejected) { split(entry, part, SUBSEP); gsub(/`/, "?", part[2]); print "foreign", part[1], part[2], "is not a partition's directory, so Kafka would not start" }
  if (sparse_left < 0) print "skipped", "only " max_sparse " sparse segments were searched for holes"
  if (listings == 3) print "complete"
}
