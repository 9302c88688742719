apiVersion: v2
name: greeter
description: A web server that serves a greeting, with hooks and a test
version: 0.1.0
