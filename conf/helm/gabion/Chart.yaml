apiVersion: v2
name: gabion
description: An S3-compatible distributed object store with erasure coding and encryption
type: application
version: 0.1.0
