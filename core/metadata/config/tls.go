package config

// tlsDefinitions are the settings of TLS.
func tlsDefinitions() []Definition { return nil }
