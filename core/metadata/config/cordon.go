package config

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
)

// CordonedLogDirs lists the log directories that receive no new replicas. Source: KIP-1066.
const CordonedLogDirs = "cordoned.log.dirs"

// allLogDirs is the value of CordonedLogDirs that names every directory.
const allLogDirs = "*"

// Cordons returns whether each entry of log.dirs is cordoned, or nil if the setting is empty. A
// dynamic value may name a directory that has since left log.dirs, which has no effect.
func (l Layers) Cordons() (cordoned []bool) {
	l.AllBrokers = Nothing{}
	items := splitList(l.brokerText(CordonedLogDirs))
	if len(items) == 0 {
		return nil
	}
	_, dirs, _ := l.logDirs() // Node reports the error
	for _, dir := range dirs {
		cordoned = append(cordoned, slices.Contains(items, allLogDirs) || hasDir(items, dir))
	}
	return cordoned
}

// CheckCordonedDirs returns an error if a value of CordonedLogDirs names a directory that the
// broker does not have.
func (l Layers) CheckCordonedDirs(value string) error {
	_, dirs, err := l.logDirs()
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(splitList(value),
		func(item string) bool { return item == allLogDirs || hasDir(dirs, item) })
	if len(missing) > 0 {
		return fmt.Errorf("requirement failed: All entries in %s must be present in %s or %s. Missing"+
			" entries : %s", CordonedLogDirs, LogDirs, LogDir, strings.Join(missing, ", "))
	}
	return nil
}

// CheckCordonWildcard returns an error if a value of CordonedLogDirs has both * and a directory.
func CheckCordonWildcard(value string) error {
	if items := splitList(value); len(items) > 1 && slices.Contains(items, allLogDirs) {
		return fmt.Errorf("requirement failed: When %s is set to *, it must not contain other values",
			CordonedLogDirs)
	}
	return nil
}

// checkStaticCordons validates the startup value of CordonedLogDirs.
func (l Layers) checkStaticCordons() error {
	value, _ := l.Static.Get(CordonedLogDirs)
	if !l.Roles().Broker || value == "" {
		return nil
	}
	if err := errors.Join(CheckCordonWildcard(value), l.CheckCordonedDirs(value)); err != nil {
		return &InvalidValue{Name: CordonedLogDirs, Value: value, Whole: true, Problem: err.Error()}
	}
	return nil
}

func hasDir(dirs []string, dir string) bool {
	return slices.ContainsFunc(dirs,
		func(other string) bool { return path.Clean(other) == path.Clean(dir) })
}
