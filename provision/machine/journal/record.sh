# Appends each line of standard input to the journal. It needs no privileges.
exec systemd-cat --identifier=weir --priority=notice
