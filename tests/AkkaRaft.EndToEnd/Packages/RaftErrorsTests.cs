using AkkaRaft.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.EndToEnd.Packages;

/// <summary>The template's answers to failed requests, which the tutorial and the web samples share.</summary>
[Trait("Lane", "ci")]
public sealed class RaftErrorsTests
{
    private static readonly RequestDiagnostics None = RequestDiagnostics.None;

    [Theory]
    [InlineData(RejectionReason.InvalidCommand, 400, "")]
    [InlineData(RejectionReason.TooLarge, 400, "")]
    [InlineData(RejectionReason.Unreadable, 500, "")]
    [InlineData(RejectionReason.WrongCluster, 500, "")]
    [InlineData(RejectionReason.NoLeaderKnown, 503, "")]
    [InlineData(RejectionReason.VersionNotActive, 503, "")]
    [InlineData(RejectionReason.EventBacklog, 503, "1")]
    [InlineData(RejectionReason.Overloaded, 503, "1")]
    public async Task A_rejected_command_may_be_sent_again_only_if_it_can_succeed(RejectionReason reason, int status, string retryAfter) =>
        Assert.Equal((status, retryAfter), await AnswerToAsync(new ProposalRejectedException(reason, "why", None)));

    [Theory]
    [InlineData(RejectionReason.InvalidCommand, false, 400, "")]
    [InlineData(RejectionReason.WrongCluster, false, 500, "")]
    [InlineData(null, true, 500, "")]
    [InlineData(null, false, 503, "")]
    [InlineData(RejectionReason.Overloaded, false, 503, "1")]
    public async Task A_query_may_be_sent_again_only_if_it_can_succeed(RejectionReason? reason, bool isFinal, int status, string after) =>
        Assert.Equal((status, after), await AnswerToAsync(new QueryFailedException("why", None, reason) { IsFinal = isFinal }));

    [Fact]
    public async Task A_command_that_has_entered_the_log_never_invites_a_retry()
    {
        Assert.Equal((422, ""), await AnswerToAsync(new CommandFailedException("System.OverflowException: why", None)));
        Assert.Equal((504, ""), await AnswerToAsync(new ProposalIndeterminateException(IndeterminateReason.TimedOut, "why", None)));
        Assert.Equal((500, ""), await AnswerToAsync(new ResultUnavailableException(new LogIndex(1), "why", None)));
    }

    private static async Task<(int Status, string RetryAfter)> AnswerToAsync(Exception failure)
    {
        await using var services = new ServiceCollection().AddLogging().BuildServiceProvider();
        var http = new DefaultHttpContext { RequestServices = services };
        await RaftErrors.AnswerAsync(http, _ => Task.FromException(failure));
        return (http.Response.StatusCode, $"{http.Response.Headers.RetryAfter}");
    }
}
