package tester

import (
	"fmt"
	"time"
)

// These constants are empty, because the lab shows no colours.
const COLOR_INFO, COLOR_NEUTRAL, COLOR_SUCCESS, COLOR_FAILURE, COLOR_FAULT, COLOR_USER = "", "", "", "", "", ""

// Annotate prints the annotation, since the lab shows each printed line at its time in the run.
func Annotate(tag, text, details string) { fmt.Println(tag+":", text, details) }

func AnnotateInfo(text, details string)                          { Annotate("info", text, details) }
func AnnotateInfoInterval(_ int64, text, details string)         { AnnotateInfo(text, details) }
func AnnotatePointColor(tag, text, details, _ string)            { Annotate(tag, text, details) }
func AnnotateInterval(tag string, _ int64, text, details string) { Annotate(tag, text, details) }
func AnnotateIntervalColor(tag string, _ int64, text, details, _ string) {
	Annotate(tag, text, details)
}
func AnnotateContinuousEnd(tag string)           { Annotate(tag, "end", "") }
func AnnotateCheckerBegin(details string)        { AnnotateInfo("begin", details) }
func AnnotateCheckerEnd(text, details, _ string) { AnnotateInfo(text, details) }
func GetAnnotateTimestamp() int64                { return time.Now().UnixNano() }

var (
	AnnotatePoint             = Annotate
	AnnotateContinuous        = Annotate
	AnnotateContinuousColor   = AnnotatePointColor
	AnnotateCheckerSuccess    = AnnotateInfo
	AnnotateCheckerNeutral    = AnnotateInfo
	AnnotateCheckerFailure    = AnnotateInfo
	GetAnnotatorTimestamp     = GetAnnotateTimestamp
	PostAnnotatorInfoInterval = AnnotateInfoInterval
)
