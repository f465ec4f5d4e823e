package client

import "odradek/core/kafka"

// Broker returns the ID of the broker to which the request was sent, or NoBroker if it is unknown.
func (c *Call) Broker() kafka.BrokerID { return c.conn.broker }
