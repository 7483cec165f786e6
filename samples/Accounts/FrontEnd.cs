using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft;
using AkkaRaft.Core;
using AkkaRaft.Dashboard;
using AkkaRaft.Hosting;
using AkkaRaft.Sharding;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Accounts;

/// <summary>A web host without data. Its proxy needs no Akka.Cluster, only the address of a node.</summary>
internal static class FrontEnd
{
    public static async Task RunAsync(Bank bank, string[] args)
    {
        // In development, the dashboard answers requests from this machine without a policy.
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, EnvironmentName = Environments.Development });
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        builder.Services.AddAkka("front-end", akka => akka
            .WithRaftLogging()

            // Four processes have just started on this machine, so the first call can take longer than the default of 5 seconds.
            .AddHocon("akka-raft.client.timeout = 30s", HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", port: 0)
            .WithRaftRegionProxy<Account>(Bank.Region, Bank.Extractor, proxy => Array.ForEach(bank.Seeds, proxy.ContactPoints.Add)));
        builder.Services.AddRaftRegion().AddProblemDetails();

        var app = builder.Build();

        // Otherwise the development environment shows an unexpected exception to the caller.
        app.UseExceptionHandler(new ExceptionHandlerOptions { StatusCodeSelector = StatusOf });
        app.Use(RaftErrors.AnswerAsync);
        app.MapRaftDashboard();
        var api = app.MapGroup("/accounts").AddEndpointFilter(ExplainRefusalAsync);
        api.MapGet("/", async (RaftRegion accounts, CancellationToken token) => (await accounts.ListAsync(cancellationToken: token)).Ids);
        api.MapGet("/{name}", (RaftRegion accounts, string name, CancellationToken token) =>
            accounts.QueryAsync(name, new Balance(), token));
        api.MapPost("/{name}/deposit", (RaftRegion accounts, string name, decimal amount, CancellationToken token) =>
            accounts.ProposeAsync(name, new Deposit(amount), token));
        api.MapPost("/{name}/transfer", (RaftRegion accounts, string name, string to, decimal amount, CancellationToken token) =>
            accounts.ProposeAsync(name, new Transfer(to, amount), token));

        var url = $"http://127.0.0.1:{bank.FirstPort - 1}";
        app.Urls.Add(url);
        await app.StartAsync();
        var ready = app.Services.GetRequiredService<RaftRegion>().WhenReadyAsync(app.Lifetime.ApplicationStopping);
        await ready.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ready.IsCompletedSuccessfully)
        {
            Console.WriteLine(
                $"""
                The bank is open. Watch it at {url}/raft, and try:
                  curl -X POST '{url}/accounts/ann/deposit?amount=100'
                  curl -X POST '{url}/accounts/ann/transfer?to=bob&amount=30'
                  curl {url}/accounts/bob
                """);
        }

        await app.WaitForShutdownAsync();
    }

    /// <summary>The region throws an <see cref="ArgumentException"/> for a name that cannot be an entity's id.</summary>
    private static int StatusOf(Exception failure) =>
        failure is ArgumentException or BadHttpRequestException ? Status400BadRequest : Status500InternalServerError;

    private static async ValueTask<object?> ExplainRefusalAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            return await next(context);
        }
        catch (ProposalRejectedException refusal) when (refusal.Reason == RejectionReason.InvalidCommand)
        {
            // This is the reason that Account.Accepts gave. If yours can throw, do not show it: it then has the exception's text.
            return Results.Problem(refusal.Detail, statusCode: Status400BadRequest);
        }
    }
}
