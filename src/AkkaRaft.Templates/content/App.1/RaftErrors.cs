using AkkaRaft;
using AkkaRaft.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static Microsoft.AspNetCore.Http.StatusCodes;

/// <summary>Middleware that answers a failed command or query with a status that says whether to send it again.</summary>
internal static class RaftErrors
{
    public static async Task AnswerAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            await next(http);
        }
        catch (RaftRequestException failure) when (!http.Response.HasStarted)
        {
            if (IsOverload(failure))
            {
                // A retry at once would add to the load.
                http.Response.Headers.RetryAfter = "1";
            }

            // The message names the members, and may quote an exception from your code. So only the log gets it.
            // Under overload, a line for each request would add to the load.
            var level = IsOverload(failure) ? LogLevel.Debug : LogLevel.Warning;
            var log = http.RequestServices.GetRequiredService<ILoggerFactory>().CreateLogger(nameof(RaftErrors));
            log.Log(level, "Request {RequestId} failed: {Failure}", http.TraceIdentifier, failure.Message);

            var status = StatusOf(failure);
            var requestId = new Dictionary<string, object?> { ["requestId"] = http.TraceIdentifier };
            await Results.Problem(AdviceFor(status), statusCode: status, extensions: requestId).ExecuteAsync(http);
        }
    }

    private static string AdviceFor(int status) => status switch
    {
        Status400BadRequest => "The request is invalid or too large. Nothing has changed.",
        Status422UnprocessableEntity => "The command failed, and had no effect.",
        Status503ServiceUnavailable => "Nothing has changed. Try again later.",
        Status504GatewayTimeout => "The command may still be applied. Repeat it only if applying it twice is harmless.",
        _ => "The request failed, and repeating it does not help. The server's log says why.",
    };

    private static int StatusOf(RaftRequestException failure) => failure switch
    {
        // Accepts has refused the command, or the request is too large. It can never succeed.
        ProposalRejectedException { Reason: RejectionReason.InvalidCommand or RejectionReason.TooLarge } => Status400BadRequest,
        QueryFailedException { Reason: RejectionReason.InvalidCommand } => Status400BadRequest,

        // Apply has thrown. The command had no effect, and would probably throw again.
        CommandFailedException => Status422UnprocessableEntity,

        // The deployment is wrong, and only an operator can change that.
        ProposalRejectedException { Reason: RejectionReason.Unreadable or RejectionReason.WrongCluster } => Status500InternalServerError,
        QueryFailedException { Reason: RejectionReason.Unreadable or RejectionReason.WrongCluster } => Status500InternalServerError,

        // Nothing has changed, so the caller can try again.
        ProposalRejectedException or QueryFailedException { IsFinal: false } => Status503ServiceUnavailable,

        // The command may still be applied, so trying again could apply it twice.
        ProposalIndeterminateException => Status504GatewayTimeout,

        // For example, a query has thrown, or a command is applied but its result is too large. Trying again does not help.
        _ => Status500InternalServerError,
    };

    private static bool IsOverload(RaftRequestException failure) => failure
        is ProposalRejectedException { Reason: RejectionReason.Overloaded or RejectionReason.EventBacklog }
        or QueryFailedException { Reason: RejectionReason.Overloaded };
}
