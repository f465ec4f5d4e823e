package sweep

import (
	"encoding/xml"
	"slices"
	"strings"
	"testing"
)

func TestAxis(t *testing.T) {
	for _, c := range []struct {
		low, high float64
		want      string
	}{
		{0, 0, "0 1"},
		{58, 63, "0 20 40 60 80"},
		{0, 0.35, "0 0.1 0.2 0.3 0.4"},
		{4, 9000, "1 10 100 1000 10000"},
		{0, 9000, "0 2000 4000 6000 8000 10000"},
	} {
		var labels []string
		for _, tick := range newAxis([]Point{{Low: c.low, High: c.high}}).ticks {
			labels = append(labels, tickLabel(tick))
		}
		if got := strings.Join(labels, " "); got != c.want {
			t.Errorf("%v to %v: ticks %s, want %s", c.low, c.high, got, c.want)
		}
	}
}

func TestSpread(t *testing.T) {
	places, toScale := spread(4, []float64{60, 0, 10, 30}, 0.1)
	if !toScale || !slices.Equal(places, []float64{0.875, 0.125, 0.25, 0.5}) {
		t.Errorf("distant values: %v, %v", places, toScale)
	}
	places, toScale = spread(4, []float64{1, 10, 100, 1000}, 0.1)
	if toScale || !slices.Equal(places, []float64{0.125, 0.375, 0.625, 0.875}) {
		t.Errorf("crowded values: %v, %v", places, toScale)
	}
}

func TestNamesStayText(t *testing.T) {
	const name = "<b>&\"\x00\xff"
	image := string(Figure{
		Title:   name,
		Caption: []string{name},
		XTitle:  name,
		XLabels: []string{name},
		XValues: []float64{0},
		Series:  []string{name, name},
		Panels:  []Panel{{Title: name, Points: []Point{{Tooltip: name}}}, {Title: "empty"}},
	}.SVG())
	if err := xml.Unmarshal([]byte(image), new(struct{})); err != nil {
		t.Fatal(err)
	}
	for _, unwanted := range []string{"<b>", "NaN", "Inf", "%!"} {
		if strings.Contains(image, unwanted) {
			t.Errorf("the image contains %s:\n%s", unwanted, image)
		}
	}
	if !strings.Contains(image, "not measured") {
		t.Error("a panel without points is not labelled")
	}
}
