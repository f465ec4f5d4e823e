// Package features implements `odradek features`, which shows and changes feature levels.
package features
