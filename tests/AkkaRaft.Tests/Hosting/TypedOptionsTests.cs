using System.Text;
using AkkaRaft.Hosting;
using Microsoft.Extensions.Configuration;

namespace AkkaRaft.Tests.Hosting;

/// <summary>Options from <c>appsettings.json</c>, the environment or the command line mean what their text says, or are refused.</summary>
public sealed class TypedOptionsTests
{
    [Theory]
    [InlineData("1.00:00:00", 86_400_000)]
    [InlineData("24.00:00:00", 24 * 86_400_000L)]
    [InlineData("23:59:59", 86_399_000)]
    [InlineData("1:00:00", 3_600_000)]
    [InlineData(" 00:00:00.6 ", 600)]
    public void A_duration_with_all_its_parts_is_read(string text, long milliseconds)
    {
        var options = new RaftServerOptions();

        From($"Raft:BackupInterval={text}").Bind("Raft", options);

        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), options.BackupInterval);
    }

    [Theory]
    [InlineData("24:00:00")]
    [InlineData("36:15:00")]
    [InlineData("60")]
    [InlineData("1")]
    [InlineData("00:30")]
    [InlineData("1:00:00:00")]
    [InlineData("1h")]
    public void Each_duration_refuses_a_text_that_the_binder_would_misread(string text)
    {
        IRaftOptions[] all = [new RaftServerOptions(), new RaftClientOptions(), new AkkaRaft.Coordination.RaftLeaseOptions()];
        var durations = all.SelectMany(options => options.GetType().GetProperties()
            .Where(property => property.PropertyType == typeof(TimeSpan) || property.PropertyType == typeof(TimeSpan?))
            .Select(property => (Options: options, property.Name))).ToList();

        Assert.Contains(durations, duration => duration.Name == nameof(RaftServerOptions.BackupInterval));
        Assert.All(durations, duration =>
        {
            var refusal = Assert.Throws<RaftStartException>(() => From($"Raft:{duration.Name}={text}").Bind("Raft", duration.Options));
            Assert.StartsWith($"Raft:{duration.Name} is '{text}', but HOURS:MINUTES:SECONDS", refusal.Message);
        });
    }

    [Theory]
    [InlineData("Raft:BackupDirectroy=b", "The closest match is Raft:BackupDirectory.")]
    [InlineData("Raft:server-id=a", "The closest match is Raft:ServerId.")]
    [InlineData("Raft:BACKUP_INTERVAL=01:00:00", "The closest match is Raft:BackupInterval.")]
    [InlineData("Raft:Join=yes", "at 'Raft:Join' to type 'System.Boolean'")]
    [InlineData("Raft:ServerId:0=a", "Raft:ServerId is a section or a list")]
    [InlineData("Raft:Members=b=127.0.0.1:5002", "Set each, as Raft:Members:ID.")]
    [InlineData("Raft:Members:b:Address=127.0.0.1:5002", "Raft:Members:b is a section or a list")]
    [InlineData("Raft:OnException=Halt,FailCommand", "FailCommand or Halt is expected")]
    public void A_setting_that_the_binder_would_ignore_is_refused(string setting, string cause)
    {
        var section = From(setting).GetSection("Raft");

        Assert.Contains(cause, Assert.Throws<RaftStartException>(() => section.Bind(new RaftServerOptions())).Message);
    }

    [Fact]
    public void A_strict_binder_also_refuses_the_name_of_an_internal_property()
    {
        var section = From("Raft:DataDirectory=data").GetSection("Raft");

        var refusal = Assert.Throws<RaftStartException>(
            () => section.Bind(new RaftServerOptions(), binder => binder.ErrorOnUnknownConfiguration = true));

        Assert.StartsWith("Raft:DataDirectory is not a setting. Move it out of Raft", refusal.Message);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\"/var/lib/app\"")]
    [InlineData("data\r")]
    public void A_data_directory_as_a_file_of_variables_leaves_it_is_refused(string directory) => Assert.StartsWith(
        $"The data directory is '{directory}'",
        Assert.Throws<RaftConfigurationException>(() => new RaftServerOptions().UseFileJournal(directory)).Message);

    [Fact]
    public void Keys_of_the_application_and_empty_values_are_left_alone()
    {
        var options = new RaftServerOptions();

        From("Raft:Data=data", "Raft:Tls:Ca=ca.crt", "raft:serverid=a", "Raft:BackupInterval=").Bind("Raft", options);

        Assert.Equal(("a", null), (options.ServerId, options.BackupInterval));
        Assert.Equal("127.0.0.1:5001", options.Members["a"]);
    }

    [Theory]
    [InlineData("backups ", "Akka would drop the white space")]
    [InlineData("null", "Akka would read the text null as no value")]
    public void A_text_that_HOCON_would_change_is_refused_with_its_option(string text, string cause)
    {
        var refusal = Assert.Throws<RaftConfigurationException>(new RaftServerOptions { BackupDirectory = text }.ToHocon);

        Assert.StartsWith($"RaftServerOptions.BackupDirectory: {cause}", refusal.Message);
    }

    [Fact]
    public void Any_other_text_passes_through_HOCON_unchanged()
    {
        const string text = "C:\\it's \"${a}\" # <é>\n\u2028\u0001😀//";

        var config = new RaftServerOptions { BackupDirectory = text }.ToHocon().ToConfig();

        Assert.Equal(text, config.GetString("akka-raft.backup-directory"));
    }

    private static IConfiguration From(params string[] commandLine)
    {
        using var json = new MemoryStream(Encoding.UTF8.GetBytes("""{ "Raft": { "Members": { "a": "127.0.0.1:5001" } } }"""));
        return new ConfigurationBuilder().AddJsonStream(json).AddCommandLine(commandLine).Build();
    }
}
