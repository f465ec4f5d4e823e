package worker

import (
	"net/http"

	"odradek/client/connectapi"
	"odradek/connect/internal/control"
)

type offsetList struct {
	Offsets []control.Offset `json:"offsets"`
}

func (a *restServer) getOffsets(r *http.Request) (response, error) {
	name := r.PathValue("name")
	offsets, err := a.Operations.Offsets(r.Context(), name)
	list := offsetList{append([]control.Offset{}, offsets...)}
	return okResponse(list), notFoundAs(err, connectorNotFound, name)
}

func (a *restServer) alterOffsets(r *http.Request) (response, error) {
	var request connectapi.Offsets
	if err := readBody(r, &request); err != nil {
		return response{}, err
	}
	var offsets []control.Offset
	for _, offset := range request.Offsets {
		offsets = append(offsets, control.Offset(offset))
	}
	if len(offsets) == 0 {
		return response{}, badRequest(
			"Partitions / offsets need to be provided for an alter offsets request")
	}
	name := r.PathValue("name")
	return offsetsChanged(name, "altered", a.Operations.AlterOffsets(r.Context(), name, offsets))
}

func (a *restServer) resetOffsets(r *http.Request) (response, error) {
	name := r.PathValue("name")
	return offsetsChanged(name, "reset", a.Operations.ResetOffsets(r.Context(), name))
}

func offsetsChanged(name, how string, err error) (response, error) {
	message := "The offsets for this connector have been " + how + " successfully"
	return okResponse(map[string]string{"message": message}), notFoundAs(err, connectorNotFound, name)
}
