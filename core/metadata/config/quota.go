package config

// quotaDefinitions are the settings of quotas.
func quotaDefinitions() []Definition { return nil }
