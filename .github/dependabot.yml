version: 2
updates:
  - package-ecosystem: nuget
    directory: /
    schedule:
      interval: weekly
    groups:
      # These packages are released together, and their versions must match.
      akka:
        patterns: ["Akka", "Akka.*"]
      grpc:
        patterns: ["Grpc.*", "Google.Protobuf"]
      opentelemetry:
        patterns: ["OpenTelemetry*"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly

  - package-ecosystem: docker
    directory: /deploy
    schedule:
      interval: monthly
