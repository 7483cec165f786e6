namespace AkkaRaft.Etcd.Services;

/// <summary>A feature of a JSON call. Its task ends when the response has been formatted, or the call has ended.</summary>
internal sealed class ResponseFormatting() : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
