// Package quotas implements `odradek quotas`: list, set and remove client quotas.
package quotas
