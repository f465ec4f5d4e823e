package configs

import (
	"odradek/cmd/odradek/internal/console/web"
	"odradek/internal/base/units"
)

// PlainValue converts a value such as "7 d", "4MiB" or "2,000" to the number that brokers expect.
func PlainValue(name, value string) (*string, error) {
	plain, err := units.ConfigValue(name, units.Ungroup(value))
	if err != nil {
		return nil, web.Invalid("Invalid value for %v.", err)
	}
	return &plain, nil
}
