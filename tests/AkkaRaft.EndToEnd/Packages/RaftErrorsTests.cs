using System.Text;
using AkkaRaft.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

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

    [Fact]
    public async Task Only_the_log_gets_the_text_of_a_failure_and_the_caller_gets_an_id_to_find_it()
    {
        const string secret = "node2 at 10.0.0.2:5001 has thrown: the card 4111 is blocked";
        RaftRequestException[] failures =
        [
            new CommandFailedException(secret, None),
            new ProposalRejectedException(RejectionReason.InvalidCommand, secret, None) { Detail = secret },
            new ProposalRejectedException(RejectionReason.NoLeaderKnown, secret, None),
            new ProposalRejectedException(RejectionReason.Overloaded, secret, None),
            new ProposalIndeterminateException(IndeterminateReason.TimedOut, secret, None),
            new QueryFailedException(secret, None) { IsFinal = true },
            new ResultUnavailableException(new LogIndex(1), secret, None),
        ];
        foreach (var failure in failures)
        {
            using var log = new LogLines();
            using var body = new MemoryStream();
            await using var services = new ServiceCollection()
                .AddLogging(logging => logging.SetMinimumLevel(LogLevel.Debug).AddProvider(log)).BuildServiceProvider();
            var http = new DefaultHttpContext { RequestServices = services, TraceIdentifier = "request-7", Response = { Body = body } };

            await RaftErrors.AnswerAsync(http, _ => Task.FromException(failure));

            var answer = Encoding.UTF8.GetString(body.ToArray());
            Assert.DoesNotMatch("node2|10.0.0.2|4111", answer);
            Assert.Contains("\"requestId\":\"request-7\"", answer);
            Assert.Contains($"Request request-7 failed: {failure.Message}", log.Lines);
        }
    }

    private static async Task<(int Status, string RetryAfter)> AnswerToAsync(Exception failure)
    {
        await using var services = new ServiceCollection().AddLogging().BuildServiceProvider();
        var http = new DefaultHttpContext { RequestServices = services };
        await RaftErrors.AnswerAsync(http, _ => Task.FromException(failure));
        return (http.Response.StatusCode, $"{http.Response.Headers.RetryAfter}");
    }

    private sealed class LogLines : ILoggerProvider, ILogger
    {
        public List<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? cause, Func<TState, Exception?, string> format) =>
            Lines.Add(format(state, cause));

        public void Dispose() => Lines.Clear();
    }
}
