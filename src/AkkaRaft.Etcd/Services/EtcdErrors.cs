using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Grpc.Core;

namespace AkkaRaft.Etcd.Services;

/// <summary>Translates failures into etcd's status codes and texts, which clients compare exactly.</summary>
internal static class EtcdErrors
{
    public static RpcException NoLeader => Of(StatusCode.Unavailable, "no leader");

    public static RpcException Stopped => Of(StatusCode.Unavailable, "server stopped");

    public static RpcException TooManyRequests => Of(StoreErrors.TooManyRequests);

    public static RpcException Of(StatusCode code, string text) => new(new Status(code, $"etcdserver: {text}"));

    public static RpcException Of(StoreError error) => Of((StatusCode)error.Code, error.Text);

    public static RpcException Unknown(string text) => new(new Status(StatusCode.Unknown, text));

    /// <summary>Translates a failure, or returns null for an unexpected one.</summary>
    public static RpcException? Of(Exception failure) => failure switch
    {
        RpcException known => known,
        AccessRefusedException refused => Of(refused.Error),
        KeyValueRefusedException refused => Of((StatusCode)refused.Error, refused.Reason),
        ProposalRejectedException { Reason: RejectionReason.TooLarge } => Of(StoreErrors.TooLarge),
        ProposalRejectedException { Reason: RejectionReason.DiskFull } => Of(StoreErrors.NoSpace),
        ProposalRejectedException { Reason: RejectionReason.Overloaded } or QueryFailedException { Reason: RejectionReason.Overloaded } =>
            TooManyRequests,
        ProposalRejectedException
        {
            Reason: RejectionReason.StateMachineHalted or RejectionReason.Unreadable
            or RejectionReason.InvalidCommand
        }
            or ResultUnavailableException or QueryFailedException { IsFinal: true } => Of(StatusCode.Internal, failure.Message),
        AdministrationRejectedException { Detail: { } detail } => Of(StatusCode.FailedPrecondition, detail),
        ProposalRejectedException { Reason: RejectionReason.Unhealthy or RejectionReason.NotAMember or RejectionReason.OtherHistory }
            or QueryFailedException { Reason: RejectionReason.Unhealthy or RejectionReason.NotAMember or RejectionReason.OtherHistory } =>
            Of(StatusCode.Unavailable, failure.Message),
        RaftRequestException or TimeoutException => Of(StatusCode.Unavailable, "request timed out"),
        ObjectDisposedException => Stopped,

        // A client resumes its watches after this code.
        OutOfMemoryException => Of(StatusCode.Unavailable, "the member is short of memory"),
        _ => null,
    };

    /// <summary>An error as Go prints it, which is what etcd puts into a cancelled watch.</summary>
    public static string CancelReasonOf(RpcException error) => $"rpc error: code = {error.StatusCode} desc = {error.Status.Detail}";
}
