package config

// aclDefinitions are the settings of authorization.
func aclDefinitions() []Definition { return nil }
