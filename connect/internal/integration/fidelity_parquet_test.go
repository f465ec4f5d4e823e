package integration

import (
	"bytes"
	"fmt"
	"math/big"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"odradek/dev/testkit/suite"
)

// readParquet assembles the rows of a file from their repetition and definition levels.
func readParquet(content []byte) (rows []any) {
	file := suite.Must(parquet.OpenFile(bytes.NewReader(content), int64(len(content))))
	reader := parquet.NewReader(file)
	defer reader.Close()
	for range file.NumRows() {
		row := make([]parquet.Row, 1)
		if n, err := reader.ReadRows(row); n == 0 {
			panic(err)
		}
		c := cells{}
		for _, v := range row[0].Clone() {
			c[v.Column()] = append(c[v.Column()], v)
		}
		rows = append(rows, c.present(file.Root()))
	}
	return rows
}

// cells has the unread values of each column of a row.
type cells map[int][]parquet.Value

func (c cells) ahead(column *parquet.Column) []parquet.Value {
	for !column.Leaf() {
		column = column.Columns()[0]
	}
	return c[column.Index()]
}

func (c cells) skip(column *parquet.Column) {
	if column.Leaf() {
		c[column.Index()] = c[column.Index()][1:]
	}
	for _, child := range column.Columns() {
		c.skip(child)
	}
}

func (c cells) value(column *parquet.Column) any {
	if c.ahead(column)[0].DefinitionLevel() < column.MaxDefinitionLevel() {
		c.skip(column)
		return nil
	}
	return c.present(column)
}

func (c cells) present(column *parquet.Column) any {
	if column.Leaf() {
		defer c.skip(column)
		return parquetScalar(column.Type().LogicalType(), c.ahead(column)[0])
	}
	if items := column.Columns()[0]; items.Repeated() {
		return c.items(items)
	}
	members := object{}
	for _, child := range column.Columns() {
		members[child.Name()] = c.value(child)
	}
	return members
}

func (c cells) items(column *parquet.Column) (list []any) {
	for {
		item, exists := c.value(column).(object)
		switch {
		case !exists:
			return list
		case column.Name() == "key_value":
			list = append(list, []any{item["key"], item["value"]})
		default:
			list = append(list, item["element"])
		}
		rest := c.ahead(column)
		if len(rest) == 0 || rest[0].RepetitionLevel() < column.MaxRepetitionLevel() {
			return list
		}
	}
}

func parquetScalar(annotation *format.LogicalType, v parquet.Value) any {
	if annotation == nil {
		annotation = &format.LogicalType{}
	}
	n := v.Int64()
	if v.Kind() == parquet.Int32 {
		n = int64(v.Int32())
	}
	units := map[string]time.Duration{"MILLIS": 1e6, "MICROS": 1e3, "NANOS": 1}
	switch t := annotation.Value.(type) {
	case *format.StringType:
		return parquetString(v.ByteArray())
	case *format.JsonType:
		return parseJSON(v.ByteArray())
	case *format.DecimalType:
		return scaled{v.ByteArray(), int(t.Scale)}.value()
	case *format.DateType:
		return moment{"date", big.NewInt(n), day}
	case *format.TimeType:
		return moment{"clock", big.NewInt(n), units[t.Unit.String()]}
	case *format.TimestampType:
		kind := map[bool]string{true: "instant", false: "local"}[t.IsAdjustedToUTC]
		return moment{kind, big.NewInt(n), units[t.Unit.String()]}
	}
	switch v.Kind() {
	case parquet.Boolean:
		return v.Boolean()
	case parquet.Float:
		return floatText(fmt.Sprint(v.Float()))
	case parquet.Double:
		return floatText(fmt.Sprint(v.Double()))
	case parquet.ByteArray:
		return v.ByteArray()
	}
	return whole(n)
}

// parquetString is a string, or a decimal that is too wide for Parquet's readers.
type parquetString string

func floatText(text string) any {
	if strings.ContainsAny(text, "NI") {
		return text
	}
	return rational(text)
}
