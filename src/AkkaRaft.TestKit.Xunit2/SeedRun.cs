using Xunit.Abstractions;
using Xunit.Sdk;

namespace AkkaRaft.TestKit.Xunit2;

/// <summary>One seed of a test. It passes the seed to the kit, and adds the kit's report to a failure.</summary>
internal sealed class SeedRun(int seed, string replay, IMessageBus bus) : IMessageBus
{
    private static readonly AsyncLocal<SeedRun?> Ambient = new();

    /// <summary>The run of the current seed. Null in a test without a <see cref="SeedsAttribute"/>.</summary>
    public static SeedRun? Current
    {
        get => Ambient.Value;
        set => Ambient.Value = value;
    }

    public int Seed => seed;

    public string Replay => replay;

    public RaftTestKitBase? Kit { get; set; }

    public bool QueueMessage(IMessageSinkMessage message)
    {
        if (message is ITestFailed failed && Kit is not null && !SeedRange.HasReport(failed.Messages))
        {
            string[] messages = [$"{failed.Messages[0]}{Environment.NewLine}{Kit.Report()}", .. failed.Messages.Skip(1)];
            message = new TestFailed(
                failed.Test, failed.ExecutionTime, failed.Output, failed.ExceptionTypes, messages, failed.StackTraces,
                failed.ExceptionParentIndices);
        }

        return bus.QueueMessage(message);
    }

    public void Dispose()
    {
        // The bus belongs to xunit.
    }
}
