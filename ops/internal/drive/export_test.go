package drive

// ConfigFileOfUp returns the stack file that an update runs with.
func ConfigFileOfUp(s *Stack) (file string, remove func(), err error) {
	return s.configFile(upOperation)
}
