package config

// IsChecked reports whether a setting rejects some values of its type.
func (d *Definition) IsChecked() bool { return d.check.kind != anything }
