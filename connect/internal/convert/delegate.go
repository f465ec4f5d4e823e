package convert

import (
	"odradek/connect"
	"odradek/connect/data"
)

const delegateSetting = "delegate.converter.type"

// delegatingConverter passes bytes through, such as the payloads of an outbox table, and encodes
// other values, such as heartbeats, as JSON.
type delegatingConverter struct {
	bytesConverter
	delegate Converter
}

func delegatingClass(name string) Class {
	settings := []connect.Setting{{Name: delegateSetting, Type: connect.Class,
		Values: []string{JSONClass}, Doc: "The converter of values that are not bytes."}}
	for _, s := range jsonSettings {
		s.Name = delegateSetting + "." + s.Name
		settings = append(settings, s)
	}
	return Class{Name: "io.debezium.converters." + name, Settings: settings, New: newDelegating,
		Doc: "Passes bytes through, such as the payloads of an outbox table. It can write other " +
			"values, such as heartbeats, as JSON."}
}

func newDelegating(config connect.Config) (Converter, error) {
	if !config.Has(delegateSetting) {
		return bytesConverter{}, nil
	}
	inner, err := connect.NewConfig(jsonSettings, config.Prefixed(delegateSetting+"."))
	if err != nil {
		return nil, err
	}
	delegate, err := newJSON(inner)
	return delegatingConverter{delegate: delegate}, err
}

func (c delegatingConverter) Append(dst []byte, v data.Value) ([]byte, error) {
	if _, isBytes := v.Data.([]byte); isBytes || v.Data == nil {
		return c.bytesConverter.Append(dst, v)
	}
	return c.delegate.Append(dst, v)
}
