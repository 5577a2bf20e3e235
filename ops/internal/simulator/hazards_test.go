package simulator

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The beginnings of several scenarios.
const (
	dualWrite   = "zookeeper:1 migrate up "
	finalizing  = dualWrite + "drop-zookeeper 2*restart>kill finalize wait "
	lostQuorum  = "plain:1 empty-quorum:m1 wait "
	unmounted   = "plain:1 unmount:m2 unmount:m3 ops_disk_accept-mount_m2_--yes ops_disk_accept-mount_m3_--yes wait name-lost:m2 name-lost:m3 "
	rollAnyway  = " ops_roll_--yes_--allow-under-replicated_--timeout=1s"
	disable     = " ops_maintenance_disable_m3_--yes"
	rebuildGaps = " ops_repair_--yes_--no-verify succeeds makes=delete_the_replicas"
	smallHeaps  = " small-heap:m1 small-heap:m2 small-heap:m3"
	deadAddress = " ops_config_set_broker_2_--yes_advertised.listeners=PLAINTEXT://m2:9099"
	setBuffer   = " ops_config_set_broker_all_--yes_log.cleaner.dedupe.buffer.size="
	getBuffer   = " wait ops_config_get_broker_1_log.cleaner.dedupe.buffer.size prints="
	badSetting  = " bad-setting up fails=not_in_the_ISR "
	badLimit    = " bad-limit up fails=does_not_serve_its_replicas "
	identified  = "plain:1 identify up "
	// m1 is the last leader, and the other brokers have crashed before it.
	lastLeader  = "dedicated:1 late-election:m1 crash:m2 stop:m2 wait crash:m3 stop:m3 wait "
	noReplicas4 = "four:1 drain "
)

// hazardous holds a scenario for each mistake or fault against which the manual promises a protection, by that promise.
var hazardous = map[string]string{
	// Lost locks, and other runs.
	"an update takes a lost lock again":  "dedicated:1 heap restart>drop-lock:m3 up succeeds",
	"a restart takes a lost lock again":  "zookeeper:1 restart>drop-lock:m1 restart>drop-lock:m3 roll succeeds",
	"a finished machine is locked again": "dedicated:1 m1:_restart>pause m2:_restart>drop-lock:m1 roll succeeds",
	"an update stops after another run": "dedicated:1 heap m1:_restart>steal-lock:m3 up " +
		"fails=lost_the_lock:_anna avoids=m[23]:_restart up succeeds",
	"a restart stops after another run": "dedicated:1 m1:_restart>steal-lock:m3 roll " +
		"fails=lost_the_lock:_anna avoids=m[23]:_restart|elect roll succeeds",
	"maintenance respects another run": "plain:1 toggle-lock:m1 ops_maintenance_enable_m3_--yes " +
		"refused=locked_by_anna toggle-lock:m1 enable-maintenance passes toggle-lock:m2" + disable +
		" refused=locked_by_anna",

	// A setting with which a broker registers, but stays out of sync.
	"a bad setting is reverted":              "plain:1" + badSetting + "bad-setting up succeeds",
	"a bad setting is reverted on ZooKeeper": "zookeeper:1" + badSetting + "bad-setting up succeeds",
	"a stuck broker goes first":              "dedicated:1" + badSetting + "bad-setting heap up succeeds",
	"a request limit is reverted":            "plain:1" + badLimit + "bad-limit up succeeds",
	"a request limit does not spread":        "dedicated:1" + badLimit + "up fails=closed_the_connection avoids=restart",
	"a bad setting does not spread":          "dedicated:1" + badSetting + "up fails=ISR avoids=restart",
	"only the stuck broker may restart": noReplicas4 + "pair:m4 lag:m4 wait ops_roll_--yes_--only=m2_--timeout=1s " +
		"avoids=restart fails=broker_4_on_m4 fails=not_in_the_ISR",
	"a stuck broker can be restarted": "dedicated:1" + badSetting + "ops_roll_--yes_--only=m1 " +
		"fails=is_back makes=m1:_restart",
	"a stuck broker waits for one that is down": "dedicated:1" + badSetting + "bad-setting freeze:m2 wait up " +
		"fails=ISR avoids=m1:_restart",

	// The Java of the next start.
	"a member with an old Java does not restart": "zookeeper:1 old-java:m2 ops_roll_--yes_--zookeeper " +
		"fails=zookeeper_on_m2 prints=requires_Java avoids=restart",
	"a controller with an old Java does not restart": "dedicated:1 old-java:m4 ops_roll_--yes_--controllers " +
		"fails=requires_Java avoids=restart",
	"a broker with an old Java is not rebuilt": "plain:1 old-java:m2 expire:m2 ops_repair_--yes_--no-verify " +
		"fails=requires_Java avoids=stop",
	"a broker with an old Java can be replaced": "dedicated:1 old-java:m1 replace:m1 up succeeds",

	// Removing and replacing machines.
	"an undrained broker stays":                          "four:1 remove ops_up_--yes refused=still_has_replicas",
	"a broker that gets a replica at the prompt stays":   noReplicas4 + "remove heap prompt>assign:m4 up fails=still_has_replicas avoids=.",
	"a broker that gets a replica during the run stays":  "dedicated:1 add add up remove remove m7:_stop>assign:m8 up fails=still_has_replicas avoids=m8:_stop",
	"shifted ids drain no broker":                        "unnumbered:1 drop:m4 up refused=id",
	"an unreachable broker that runs is not replaced":    "plain:1 replace:m3 hide:m3 up refused=still_registered",
	"running brokers are replaced one at a time":         "dedicated:1 replace:m1 replace:m2 up refused=at_a_time",
	"no broker is replaced while another is down":        "plain:1 replace:m1 stop:m2 wait up refused=m2_is_down",
	"the last copy of the metadata stays":                "plain:1 replace:m1 replace:m2 replace:m3 up refused=metadata",
	"a replacement waits until the old broker is fenced": "plain:1 replace:m3 cut:m3 up",
	"a replacement waits for the other replicas":         "dedicated:1 replace:m1 lag:m2 lag:m3 wait up succeeds",
	"a new broker is registered at the exit":             "dedicated:1 add up succeeds",
	"a new voter has joined at the exit":                 "plain:1 add up succeeds",
	"a returned broker is unregistered after a crash":    noReplicas4 + "off:m4 wait remove up on:m4 wait crash:m4 up makes=unregister_broker_4",
	"an undeclared broker fails the update":              noReplicas4 + "lose-state remove heap up fails=not_in_the_stack_file",
	"an outdated checkout changes nothing":               "plain:1 commit heap up checkout ops_up_--yes refused=out_of_date ops_up_--yes_--allow-revert succeeds",
	"an outdated checkout drains no broker":              "dedicated:1 commit add up balance checkout up refused=out_of_date",
	"the replication factor changes in both directions":  "four:1 replicas:2 up replicas:3 up succeeds replicas:2 up succeeds",
	"a killed change of the replication factor resumes":  "four:1 replicas:2 up replicas:3 reassignments>kill up up succeeds",

	// Replacing a machine in place, which only a Pulumi program does.
	"a running machine can be recreated":          identified + "recreate:m3 ops_preview succeeds destroy-all:m3 pulumi-up succeeds",
	"a machine that is down can be recreated":     identified + "off:m3 wait recreate:m3 ops_preview passes on:m3 destroy-all:m3 pulumi-up succeeds",
	"a controller's machine can be recreated":     "dedicated:1 identify up recreate:m5 ops_preview succeeds destroy-all:m5 pulumi-up succeeds",
	"no machine is recreated while one is down":   identified + "stop:m2 wait recreate:m3 ops_preview fails=cannot_replace_machine_m3",
	"a recreation needs connected voters":         identified + "recreate:m3 cut-link:m1 ops_preview fails=cannot_reach",
	"one of two voters is not recreated":          "single:1 add up identify up recreate:m5 ops_preview fails=no_majority",
	"the only replica's machine is not recreated": identified + "assign:m3 wait recreate:m3 ops_preview fails=only_in-sync_replica",

	// Restarts.
	"a dedicated cluster waits for the ISR":            "dedicated:1 heap lag:m3 wait up succeeds",
	"a dedicated cluster waits for each broker":        "dedicated:1 heap lag:m1 wait up succeeds",
	"a controller waits for a majority":                "dedicated:1 freeze:m5 wait ops_roll_--yes_--only=m4 fails=voters avoids=restart",
	"a controller waits for its connections":           "dedicated:1 cut-link:m5 wait ops_roll_--yes_--only=m4 fails=cannot_reach avoids=restart",
	"a combined node waits for a majority":             noReplicas4 + "voters up freeze:m4 wait ops_roll_--yes_--only=m2 fails=voters avoids=restart",
	"leadership returns without a warning":             "plain:1 roll succeeds omits=cannot_[^\\n]*continuing",
	"a cut-off broker keeps running":                   "plain:1 cut:m3 wait roll fails=cannot_reach avoids=restart",
	"a broker that a peer cannot reach keeps running":  "plain:1 cut-link:m1 ops_roll_--yes_--only=m2 fails=m1_cannot_reach_broker_2 avoids=restart",
	"a frozen voter fails the rolling restart":         "dedicated:1 restart>freeze:m5 ops_roll_--yes_--only=m4 fails=3005",
	"a frozen voter fails the update":                  "dedicated:1 add m7:_start>freeze:m5 up fails=3005",
	"an override keeps the minimum ISR":                "plain:1 lag:m3 wait" + rollAnyway + "_--only=m1 fails=ISR avoids=restart",
	"an override spares a partition below its minimum": "plain:1 lag:m2 lag:m3 wait" + rollAnyway + "_--only=m3 fails=in-sync_replicas avoids=restart",
	"an override keeps the last in-sync replica":       "four:1 drain pair:m4 lag:m4 wait" + rollAnyway + "_--only=m1 fails=ISR avoids=restart",
	"a gate names the minimum ISR":                     "four:1 drain pair:m4 stop:m4 wait ops_roll_--yes_--only=m2 fails=at_least_2_in-sync avoids=restart",
	"no broker restarts while a partition is offline":  "zookeeper:1 add up assign:m4 stop:m4 wait ops_roll_--yes_--only=m1 fails=offline avoids=restart",
	"a topic without a spare replica causes a warning": "plain:1 pair:m2 wait roll succeeds prints=reject_writes",
	"a single controller causes a warning":             "single:1 heap up succeeds prints=no_active_controller",
	"a crash loop ends the update":                     "plain:1 heap crash-loop:m1 crash-loop:m2 crash-loop:m3 up fails=failed_to_start",
	"a broker that does not register is named":         "dedicated:1 m1:_restart>freeze:m1 ops_roll_--yes_--only=m1 fails=broker_1_on_m1:_missing",
	"a machine that is lost during a restart is named": "dedicated:1 m1:_restart>hide:m2 m1:_restart>freeze:m2 roll fails=m2_is_unreachable",
	"a reboot regains a lost lock":                     "dedicated:1 reboot>drop-lock:m3 ops_roll_--yes_--reboot succeeds",
	"a hung shutdown ends the reboots":                 "plain:1 hung-shutdown:m2 ops_roll_--yes_--reboot fails=m2_has_not_rebooted",
	"a disk that disappears during the run is missed":  "dedicated:1 heap restart>unmount:m3 up fails=not_mounted avoids=m3:_(re)?start",
	"a renewed certificate is loaded at the exit":      "secured:1 renew succeeds",
	"the log cleaner changes behind the gates":         "plain:1" + smallHeaps + " cleaner lag:m3 wait up fails=were_restored avoids=BROKER_.[23]",
	"a port does not change in a rolling restart":      "plain:1 port up refused=kafka.port",
	"a finalized upgrade cannot be reverted":           "four:1 downgrade up refused=level",
	"a dedicated cluster cannot be downgraded":         "dedicated:1 downgrade up refused=level",
	"an upgrade is finalized only on request":          "plain:1 upgrade up ops_up_--yes succeeds prints=yes-finalize",

	// Damaged files.
	"a deleted segment is rebuilt before a restart":   "plain:1 deleted-segment:m3 roll fails=0.log_is_missing avoids=restart" + rebuildGaps + " roll succeeds",
	"no replica is rebuilt from a damaged leader":     "plain:1 expire:m3 deleted-segment:m1 deleted-segment:m2 ops_repair_--yes_--no-verify fails=intact avoids=stopping",
	"no voter stops while another has a damaged file": "plain:1 empty-quorum-state:m2 heap up refused=quorum-state ops_roll_--yes_--only=m1 fails=may_not_survive avoids=restart",

	// Brokers that cannot be scanned, and ways out of a refusal. safety_test.go crosses all paths with all hazards.
	"consent allows a roll without a scan":    "zookeeper:1 failing-scan:m3 ops_roll_--yes_--only=m1 refused=--allow-unscanned_m3 ops_roll_--yes_--allow-unscanned=m3 succeeds prints=cannot_inspect",
	"consent allows an update without a scan": "plain:1 failing-scan:m3 heap up refused=--allow-unscanned_m3 ops_up_--yes_--allow-unscanned=m3 succeeds",
	"a machine that is down needs no consent": noReplicas4 + "off:m4 wait ops_roll_--yes_--only=m1_--timeout=20s makes=m1:_restart omits=unscanned",
	"a repair fails if a scan fails":          "plain:1 failing-scan:m3 ops_repair_--yes_--no-verify fails=cannot_inspect",
	"two damaged brokers are rebuilt in turn": "zookeeper:1 deleted-directory:m1 deleted-directory:m2" + rebuildGaps + " roll succeeds",
	"an unfinished update allows a rebuild":   "plain:1 heap restart>kill up wait deleted-directory:m1 deleted-directory:m3 up fails=ops_repair ops_repair_--yes fails=only_the_damaged up succeeds",
	"a moved replica is rebuilt": "zookeeper:1 moved-replicas:m3 ops_roll_--yes refused=is_missing" + rebuildGaps +
		" roll succeeds",
	"a read-only replica blocks maintenance": "zookeeper:1 read-only-replicas:m3 ops_maintenance_enable_m1_--yes " +
		"fails=has_the_mode avoids=elect",
	"a damaged broker can be drained":   "four:1 deleted-segment:m4 drain passes",
	"a damaged machine can be replaced": "plain:1 deleted-directory:m2 replace:m2 up succeeds",
	"a rebuild reports another crash":   "dedicated:1 deleted-segment:m1 m1:_start>crash:m3 ops_repair_--yes_--no-verify prints=m3:_weir-kafka.service_crashed",
	"maintenance reports a crash":       "dedicated:1 elect>crash:m3 ops_maintenance_enable_m1_--yes prints=m3:_weir-kafka.service_crashed",

	// Damage in ZooKeeper mode. The member on m3 leads.
	"a deleted segment blocks an update":            "zookeeper:1 deleted-segment:m3 heap up refused=0.log_is_missing pulumi-up refused=0.log_is_missing" + rebuildGaps + " up succeeds",
	"a deleted segment blocks a KRaft update":       "plain:1 deleted-segment:m3 heap up refused=0.log_is_missing",
	"a deleted segment blocks a resumed update":     "zookeeper:1 heap restart>kill up wait deleted-segment:m3 up fails=ops_repair avoids=restart ops_repair_--yes makes=delete_the_replicas up succeeds",
	"a deleted segment also blocks another broker":  "zookeeper:1 deleted-segment:m3 ops_roll_--yes_--only=m1 refused=0.log_is_missing" + rebuildGaps + " roll succeeds",
	"an update stops when a segment is deleted":     "zookeeper:1 heap m2:_restart>deleted-segment:m1 up fails=ops_repair avoids=m[13]:_restart stop:m1 wait move-replicas:m1 start:m1 wait up succeeds",
	"a KRaft update stops for a deleted segment":    "plain:1 heap restart>deleted-segment:m1 up fails=0.log_is_missing",
	"a roll stops when a segment is deleted":        "zookeeper:1 restart>deleted-segment:m3 ops_roll_--yes fails=0.log_is_missing avoids=m3:_restart" + rebuildGaps + " roll succeeds",
	"a damaged last copy keeps its broker running":  "single:1 deleted-segment:m1 heap up refused=keep_the_broker_on_m1 pulumi-up refused=keep_the_broker_on_m1",
	"no member restarts while one is damaged":       "zookeeper:1 damage-member:m1 ops_roll_--yes_--zookeeper refused=m1.*checksum ops-repair succeeds ops_roll_--yes_--zookeeper succeeds",
	"a roll stops when a member is damaged":         "zookeeper:1 restart>damage-member:m3 ops_roll_--yes_--zookeeper fails=m3.*checksum avoids=m[23]:_restart",
	"no broker restarts while the members differ":   "zookeeper:1 diverge:m1 heap up fails=differs avoids=restart ops-repair up succeeds",
	"an unfinished update allows a resync":          "zookeeper:1 heap up@4 diverge:m1 ops_repair_--yes fails=only_the_damaged makes=m1:_set_ZooKeeper up succeeds",
	"three damaged members are resynchronized":      "zookeeper:1 damage-member:m1 damage-member:m2 damage-member:m3 ops-repair succeeds makes=m3:_set_ZooKeeper",
	"a diverged leader is resynchronized":           "zookeeper:1 diverge:m3 ops-repair passes makes=m3:_set_ZooKeeper makes=/controller wait roll succeeds",
	"a diverged leader outlasts a damaged follower": "zookeeper:1 diverge:m3 damage-member:m1 ops-repair fails=write_a_snapshot avoids=stopping",
	"no member stops without a majority":            "zookeeper:1 diverge:m1 diverge:m2 ops-repair fails=agrees avoids=stopping",
	"no member stops while another is unreachable":  "zookeeper:1 power-off:m2 damage-member:m1 ops-repair fails= avoids=stopping",
	"a member keeps its data if the quorum is lost": "zookeeper:1 damage-member:m1 stopping>power-off:m2 ops-repair fails=keeps_its_data avoids=aside power-on:m2 wait ops-repair passes makes=aside",
	"no broker restarts without a topic's znode":    "zookeeper:1 delete-znode ops_roll_--yes_--zookeeper refused=orders_is_missing heap up fails=orders_is_missing avoids=restart.*kafka",

	// In-sync replicas that are missing records.
	"an emptied replica stays in maintenance":         "plain:1 ops_maintenance_enable_m3_--yes expire:m3" + disable + " refused=is_missing_offsets" + rebuildGaps + disable + " succeeds",
	"the leader of an emptied replica keeps running":  "plain:1 expire:m3 ops_roll_--yes_--only=m2 fails=is_missing_offsets avoids=restart" + rebuildGaps + " roll succeeds",
	"a leader with another successor stops and warns": "plain:1 expire:m3 ops_roll_--yes_--only=m1 succeeds prints=is_missing_offsets",
	"an emptied replica is not elected":               "plain:1 stop:m3 wait start:m3 wait expire:m3 ops_topic_elect_--yes fails=is_missing_offsets avoids=elect",
	"a stopped broker's emptied replicas are rebuilt": "plain:1 stop:m3 wait start:m3 wait expire:m3 stop:m3 wait" + rebuildGaps + " roll succeeds",
	"a killed rebuild of emptied replicas resumes":    "plain:1 expire:m3 stopping>kill ops_repair_--yes_--no-verify wait" + rebuildGaps + " roll succeeds",
	"a dry run names the emptied replicas":            "plain:1 expire:m3 ops_repair_--dry-run prints=is_missing_offsets avoids=.",

	// Dynamic settings.
	"a dynamic setting is validated like a declared one": "plain:1" + setBuffer + "99999999999 refused=too_small",
	"a harmless setting leaves no override":              "dedicated:1" + setBuffer + "4194304 succeeds" + getBuffer + "4194304_+all_brokers",
	"a harmful setting stops only one broker":            "dedicated:1" + smallHeaps + setBuffer + "4194304 fails=were_restored avoids=BROKER_.[23]" + getBuffer + "134217728",
	"a secured cluster restores a declared setting":      "secured:1" + smallHeaps + " cleaner up fails=were_restored avoids=BROKER_.[23]",
	"dedicated controllers restore a declared setting":   "dedicated:1" + smallHeaps + " cleaner up fails=were_restored avoids=BROKER_.[23]",
	"a repeated change ends a killed trial":              "dedicated:1 2*alter>kill" + setBuffer + "4194304" + setBuffer + "8388608 succeeds" + getBuffer + "8388608_+all_brokers",
	"a stopped broker's setting can be removed": "secured:1 ops_config_set_broker_1_--yes_log.cleaner.dedupe.buffer.size=4194304 stop:m1 wait " +
		"ops_config_set_broker_1_--yes_--unset=log.cleaner.dedupe.buffer.size passes start:m1" + getBuffer + "134217728",

	// Overrides of server.properties.
	"a dead advertised address is restored":       "zookeeper:1" + deadAddress + " fails=newly_advertised.*were_restored up succeeds avoids=znode",
	"up reverts a dead advertised address":        "zookeeper:1 alter>kill" + deadAddress + " up succeeds makes=znode_/config/brokers/2",
	"a dead advertised address blocks no restart": "zookeeper:1 alter>kill" + deadAddress + " heap up succeeds makes=znode_/config/brokers/2",
	"up reverts any override of the file": "plain:1 ops_config_set_broker_all_--yes_num.partitions=77 passes prints=will_revert up succeeds " +
		"ops_config_get_broker_1_num.partitions prints=file omits=77",

	// Crashes during a rolling restart.
	"a roll reports a crash before the broker's turn": "dedicated:1 m1:_restart>crash:m3 roll succeeds prints=m3:_weir-kafka.service_crashed",
	"a roll reports a crash after the broker's turn":  "dedicated:1 m3:_restart>crash:m1 roll succeeds prints=crashed_during_the_run_on_m1",
	"a roll reports a crash with ZooKeeper":           "zookeeper:1 m2:_restart>crash:m3 roll succeeds prints=m3:_weir-kafka.service_crashed",
	"an update reports a crash":                       "dedicated:1 heap m1:_restart>crash:m3 up succeeds prints=m3:_weir-kafka.service_crashed",
	"a roll reports no earlier crash":                 "plain:1 crash:m2 wait roll succeeds omits=crashed",

	// Voters that the quorum cannot spare.
	"no voter stops while another has no log":        "plain:1 delete-log:m2 ops_roll_--yes_--only=m1 fails=m2_is_running_without_its_data avoids=restart stop:m2 wait up roll succeeds",
	"a fenced broker's vote counts":                  "plain:1 no-heartbeat:m2 stop:m3 wait" + rollAnyway + "_--only=m2 fails=other_voters avoids=restart",
	"a voter without its log can restart":            "plain:1 delete-log:m2 ops_roll_--yes_--only=m2 succeeds roll succeeds",
	"a role change checks the combined voters' data": "plain:1 colocated delete-log:m3 up fails=without_its_data avoids=remove_voter",
	"a role change checks the former voters' data":   "dedicated:1 dedicated delete-log:m6 up fails=without_its_data avoids=remove_voter",
	"a migration checks the voters' data":            dualWrite + "heap delete-controller:m3 up fails=without_its_data avoids=restart",
	"a hint stops no voter that the majority needs":  "dedicated:1 delete-log:m5 stop:m6 wait ops_roll_--yes_--only=m6 fails=keep_m5_running avoids=restart",
	"two voters without data are rebuilt in turn":    "dedicated:1 delete-controller:m5 delete-controller:m6 stop:m5 wait up fails=exec_m6 omits=timed_out makes=add_voter stop:m6 wait up succeeds",
	"one of two voters waits for the declared third": "dedicated:1 empty-controller:m5 wait remove_voter>kill up freeze:m5 wait pause ops_roll_--yes_--only=m4 fails=m5_is_not_a_voter avoids=restart",

	// Machines that are down, and lost data.
	"a stopped broker waits for an unreachable machine": "four:1 stop:m4 off:m3 wait up fails=not_running avoids=start",
	"TLS does not change without a machine":             "plain:1 tls off:m3 wait up fails=m3 avoids=.",
	"a role change is refused, not deferred":            "plain:1 colocated off:m3 wait pulumi-up refused=m3",
	"the plan lists deferred changes":                   "plain:1 heap off:m3 wait ops_preview prints=deferred",
	"the only replica does not start empty":             "dedicated:1 assign:m2 wait empty:m2 wait up refused=lone-m2",
	"a disk that is emptied at the prompt is noticed":   "dedicated:1 assign:m2 wait heap prompt>destroy-disks:m2 up fails=lone-m2 avoids=.",
	"a rebuild needs room for the replicas":             "plain:1 empty:m2 tiny-disk:m2 wait up refused=m2",
	"an old snapshot does not lead":                     "dedicated:1 stop:m2 wait crash:m3 stop:m3 wait snapshot:m1 start:m2 wait up fails=stale_data avoids=m1:_start",
	"a last leader with all records is elected":         lastLeader + "crash:m1 stop:m1 wait start-all wait heap up succeeds",
	"a last leader with an old snapshot is not elected": lastLeader + "snapshot:m1 start-all wait heap up fails=Kafka_will_elect_its_last_leader avoids=elect",
	"an old snapshot starts last":                       "dedicated:1 stop-all snapshot:m1 up succeeds",
	"old snapshots that the quorum needs start at once": "plain:1 colocated up stop:m1 stop:m2 wait wait age:m1 age:m2 stop:m3 up succeeds",
	"an empty broker starts after the others":           "dedicated:1 stop:m2 stop:m3 stop:m1 empty:m1 up repair",
	"a lost quorum is not rebuilt without the state":    lostQuorum + "lose-state up refused=majority",
	"lost controllers are not rebuilt without it":       "dedicated:1 empty-quorum:m4 wait lose-state up refused=majority",
	"no new quorum replaces the brokers' metadata":      "dedicated:1 empty-quorum:m1 wait lose-state up refused=some_brokers_have_a_copy",

	// Role changes and static quorums.
	"roles and the version change separately":          "plain:1 dedicated upgrade up refused=revert",
	"roles change without a removal":                   noReplicas4 + "dedicated remove up refused=revert",
	"roles change without a replacement":               "plain:1 dedicated replace:m2 up refused=revert",
	"roles do not change on Kafka 4.0":                 "old:1 dedicated up refused=4.3",
	"roles do not change in a static quorum":           "static:1 static dedicated up refused=static",
	"the only controller is not swapped":               "single:1 controller:m1 up refused=only_controller",
	"a role change needs the controller ports":         "dedicated:1 dedicated cut-link:m1 up refused=open_port",
	"a role change waits for the ISR":                  "dedicated:1 dedicated lag:m3 wait up succeeds",
	"a role change waits for a starting broker":        "plain:1 dedicated stop:m2 wait start:m2 lag:m2 up succeeds",
	"old voters stay while a new one lags":             "plain:1 dedicated remove_voter>kill up freeze:m6 wait up fails=3006 avoids=remove_voter",
	"a swap keeps a majority":                          "plain:1 colocated remove_voter>kill up freeze:m2 wait up fails=. avoids=remove_voter",
	"a rolling restart needs all declared voters":      "plain:1 colocated remove_voter>kill up roll refused=not_finished",
	"a rolling restart needs the third voter":          lostQuorum + "add_voter>kill recover wait roll refused=voter",
	"a rolling restart needs only declared voters":     "dedicated:1 replace:m5 add_voter>kill up roll refused=not_finished",
	"a rolling restart adds no voter":                  "plain:1 empty:m2 wait m2:_start>kill up wait ops_roll_--yes_--only=m2 fails=not_a_voter avoids=voter",
	"a static quorum is converted only on request":     "static:1 static up refused=irreversible",
	"a preview names the conversion while a node lags": "static:1 static lag:m2 wait ops_preview fails=irreversible",
	"a static quorum is converted on request":          "static:1 static finalize succeeds",
	"Kafka 4.0 does not convert a static quorum":       "old-static:1 static finalize refused=4.1",
	"static controllers are converted on request":      "static-dedicated:1 static up refused=irreversible",
	"stopped nodes keep their static quorum":           "static:1 static stop-all up refused=static_quorum",
	"stopped controllers keep their static quorum":     "static-dedicated:1 static stop-all up refused=static_quorum",
	"a dynamic quorum stays dynamic":                   "plain:1 static up fails=cannot_be_made_static avoids=restart",
	"dedicated controllers keep their dynamic quorum":  "dedicated:1 static up fails=cannot_be_made_static avoids=restart",
	"an adoption keeps the combined voters":            "plain:1 unmanage dedicated up refused=current_roles repair",
	"an adoption keeps the dedicated controllers":      "dedicated:1 unmanage dedicated up refused=current_roles repair",

	// Quorum recovery.
	"a recovery ends with a healthy cluster":           "plain:1 empty-quorum:m1 recover succeeds",
	"a recovery elects leaders for empty partitions":   "plain:1 assign:m2 wait empty-quorum:m1 recover succeeds",
	"a recovery from a broker ends healthy":            "dedicated:1 assign:m2 wait empty-quorum:m1 destroy-disks:m2 name-lost:m2 recover succeeds",
	"a recovery waits for stopped survivors":           "four:1 empty-quorum:m1 stop:m4 wait recover succeeds",
	"a recovery waits for a broker without replicas":   noReplicas4 + "empty-quorum:m1 destroy-disks:m4 name-lost:m4 remove_the_rec>cut:m4 recover fails=m4",
	"a healthy quorum is not recovered":                "plain:1 recover refused=not_lost",
	"a stopped quorum is not recovered":                "plain:1 stop-all name-lost:m2 name-lost:m3 recover refused=still_has_its_metadata",
	"a recovery needs every machine that is not lost":  "plain:1 empty:m2 off:m3 wait name-lost:m2 recover refused=m3_is_unreachable",
	"a recovery needs the mounted disks":               "plain:1 unmount:m2 unmount:m3 wait name-lost:m2 name-lost:m3 recover refused=not_mounted",
	"a recovery needs a broker's data":                 "dedicated:1 empty-quorum:m4 destroy-disks:m1 destroy-disks:m2 destroy-disks:m3 name-lost:m1 name-lost:m2 name-lost:m3 recover refused=no_broker",
	"a recovery rejects another cluster's disk":        "four:1 other-cluster:m4 empty-quorum:m1 recover refused=data_from_cluster",
	"a recovery rejects another node's disk":           "four:1 other-node:m4 empty-quorum:m1 recover refused=belongs_to_node",
	"a recovery needs Kafka on the survivors":          "four:1 empty-quorum:m1 reinstall:m4 recover refused=not_installed",
	"a recovery rejects a corrupt log":                 lostQuorum + "corrupt-log:m1 recover refused=m1:_invalid_checksum",
	"a recovery formats no unknown files":              lostQuorum + "stray-files:m2 recover avoids=m2:_format prints=unexpected_files",
	"a recovery names the unreachable machines":        "plain:1 lose-quorum:m1 recover prints=is_unreachable",
	"a recovery needs a voter in combined mode":        "four:1 empty-quorum:m4 recover refused=every_voter_is_lost",
	"a recovery needs a controller's machine":          "dedicated:1 lose-quorum:m1 recover refused=every_controller",
	"a restored controller is left to ops up":          "dedicated:1 wipe-quorum:m1 recover recover refused=already_been_restored",
	"a recovery needs a dynamic quorum":                "static:1 empty-quorum:m1 recover refused=static_quorum",
	"a recovery needs Kafka 4":                         "migrated:1 empty-quorum:m1 recover refused=3.9",
	"a recovery names the version before other causes": "migrated:1 recover refused=3.9",
	"a recovery needs KRaft":                           "zookeeper:1 recover refused=KRaft",
	"a recovery needs a finished migration":            dualWrite + "recover refused=migration",
	"a recovery stops if a lost disk returns":          unmounted + "stopping>mount:m2 recover fails=m2 avoids=replace_the_voter",
	"a recovery stops if the quorum returns":           "dedicated:1 power-off:m5 power-off:m6 wait name-lost:m5 name-lost:m6 back_up>power-on:m5 back_up>pause recover fails=leader_again avoids=stopping",
	"a resumed recovery stops for a returned machine":  "plain:1 power-off:m2 power-off:m3 wait name-lost:m2 name-lost:m3 replace_the_voter>kill recover power-on:m2 stop:m2 recover refused=is_back",
	"a recovery reports a controller that crash-loops": lostQuorum + "crash-loop:m1 recover fails=crash-looping",

	// Nodes that a recovery finds on other machines than the declared ones.
	"a recovery needs an undeclared machine":     "plain:1 replace:m2 up@20:m1 replace:m5 power-off:m5 name-lost:m1 name-lost:m2 recover refused=add_--lost_m5 name-lost:m5 recover passes",
	"a recovery probes an undeclared machine":    "plain:1 replace:m2 add_voter>kill up wait replace:m5 destroy:m1 stop:m3 wait name-lost:m1 name-lost:m2 name-lost:m5 hide:m5 recover refused=m5_is_unreachable_over_SSH",
	"a recovery names a broker that is not lost": "plain:1 replace:m2 up@20:m1 replace:m5 name-lost:m1 name-lost:m2 name-lost:m5 hide:m5 recover fails=registered_at_10.0.0.5",
	"a recovery uses an undeclared survivor":     "plain:1 replace:m2 add_voter>kill up wait replace:m5 destroy:m1 destroy:m3 wait name-lost:m1 name-lost:m3 recover passes makes=m5:_replace_the_voter",
	"a recovery stops a lost node's successor":   "plain:1 lose:m2 wait replace:m2 m5:_format>destroy:m1 up name-lost:m1 name-lost:m2 recover passes makes=m5:_stopping",
	"a recovery stops a removed machine's node":  "four:1 off:m4 wait replace:m4 up destroy:m2 destroy:m3 destroy:m5 on:m4 wait name-lost:m2 name-lost:m3 name-lost:m5 recover passes makes=m4:_stopping",

	// ZooKeeper and the migration.
	"a migration needs a cluster":                     "zookeeper:1 destroy-all:m1 destroy-all:m2 destroy-all:m3 lose-state to-both up refused=no_existing_cluster avoids=.",
	"a migration needs the controller ports":          "zookeeper:1 migrate cut-link:m1 up refused=open_port",
	"a migration removes no broker":                   "zookeeper:1 add up migrate remove ops_up_--yes refused=revert",
	"a migration waits for the ISR":                   "zookeeper:1 migrate m3:_start>lag:m1 m3:_start>lag:m2 up succeeds",
	"a migration waits for every broker":              "zookeeper:1 migrate format>stop:m3 up fails=m3_is_not_registered",
	"a migration waits for a majority of controllers": "zookeeper:1 migrate 5*restart>empty-controller:m1 up fails=of_the_other_voters",
	"a rollback waits for the ISR":                    dualWrite + "migrate lag:m2 wait up succeeds",
	"a finalization needs its confirmation":           dualWrite + "drop-zookeeper ops_up_--yes refused=confirm",
	"a finalization waits for the ISR":                dualWrite + "drop-zookeeper lag:m2 wait finalize succeeds",
	"a finalization adds voters to a healthy cluster": dualWrite + "drop-zookeeper 3*restart>stop:m3 finalize fails=. avoids=add_voter",
	"a finalization needs all brokers in KRaft mode":  "zookeeper:1 migrate 5*restart>kill up wait drop-zookeeper finalize refused=in_KRaft_mode",
	"a broker in ZooKeeper mode is not called down":   "zookeeper:1 migrate 5*restart>kill up wait drop-zookeeper finalize refused=cannot_confirm",
	"a finalization adds no broker":                   dualWrite + "drop-zookeeper add finalize refused=broker_installed",
	"a finalization precedes an upgrade":              dualWrite + "drop-zookeeper upgrade-to-4 finalize refused=version",
	"a finalization precedes TLS":                     dualWrite + "drop-zookeeper enable-tls finalize refused=tls",
	"a finalization cannot be rolled back":            finalizing + "to-zookeeper up refused=ZooKeeper",
	"a finalization cannot return to dual writes":     finalizing + "to-both up refused=ZooKeeper",
	"a KRaft cluster cannot move to ZooKeeper":        "migrated:1 to-zookeeper up fails=ZooKeeper avoids=kafka",
	"lost migration controllers are not recreated":    dualWrite + "empty-controller:m1 empty-controller:m2 empty-controller:m3 wait up fails=lost_its_metadata avoids=format",
	"members restart one at a time":                   "zookeeper:1 ops_roll_--yes_--zookeeper succeeds",
	"no member restarts while another hangs":          "zookeeper:1 freeze:m2 freeze:m3 wait ops_roll_--yes_--zookeeper fails=. avoids=restart",
	"no member restarts while another is down":        "zookeeper:1 stop-member:m2 wait ops_roll_--yes_--zookeeper_--only=m1 fails=m2 avoids=restart",
	"a stopped member is not called unreachable":      "zookeeper:1 stop-member:m2 wait ops_roll_--yes_--zookeeper_--only=m1 fails=not_listening",
	"a member that is down can be restarted":          "zookeeper:1 stop-member:m2 wait ops_roll_--yes_--zookeeper_--only=m2 succeeds",
	"empty members do not outvote the last one":       "zookeeper:1 destroy-all:m1 destroy-all:m2 up fails=overwrite avoids=start",
	"two members are not replaced together":           "zookeeper:1 destroy:m1 destroy:m2 replace:m1 replace:m2 up refused=at_most_1",
	"an unreachable member that runs is not replaced": "zookeeper:1 replace:m3 hide:m3 up refused=still_running",
	"no member is replaced while another is down":     "zookeeper:1 replace:m1 stop-member:m2 up refused=m2_is_down",
	"an ensemble shrinks":                             "ensemble:1 members:5 up succeeds",
	"an ensemble keeps a majority of its members":     "ensemble:1 members:3 up refused=majority",
	"a member of another ensemble does not join":      "ensemble:1 members:5 up other-ensemble:m6 members:7 up fails=another_ZooKeeper avoids=start",
	"an ensemble keeps three members":                 "zookeeper:1 members:1 up refused=at_least_3",
	"an ensemble shrinks only with a spare member":    "ensemble:1 members:5 freeze:m5 freeze:m6 freeze:m7 wait up refused=lose_the_quorum",
}

// refusedUpdate matches the end of a scenario that the provider must also refuse without ops up.
var refusedUpdate = regexp.MustCompile(` (up|ops_up_--yes) (refused=\S+)$`)

// TestHazards plays the hazardous scenarios. It repeats each refused update without the plan and the checks of ops up.
func TestHazards(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(hazardous)) {
		scenarios := map[string]string{name: hazardous[name]}
		if actions := hazardous[name]; refusedUpdate.MatchString(actions) && !strings.Contains(actions, " checkout ") {
			scenarios[name+" in pulumi up"] = refusedUpdate.ReplaceAllString(actions, " pulumi-up $2")
		}
		for name, actions := range scenarios {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				s, err := play(t, strings.Fields(actions))
				if listScenario(s); err == nil && s.misfired {
					err = errors.New("an action does not apply")
				}
				if err != nil {
					t.Fatal(failureOf(s, err))
				}
			})
		}
	}
}
