apiVersion: v2
name: blockring
description: A read cache that keeps the model and dataset files of a GPU fleet on the fleet's own SSDs
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.30.0-0"
