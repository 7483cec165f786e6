using System.Reflection;
using System.Reflection.Emit;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Server.Applying;

public sealed class BuildIdsTests
{
    [Fact]
    public void Two_builds_of_a_class_differ_also_as_the_argument_of_a_generic_state_machine()
    {
        var one = Build();
        var other = Build();

        Assert.NotEqual(BuildIds.Of(one), BuildIds.Of(other));
        Assert.NotEqual(BuildIds.Of(typeof(List<>).MakeGenericType(one)), BuildIds.Of(typeof(List<>).MakeGenericType(other)));
    }

    [Fact]
    public void A_new_host_is_a_new_build_because_it_may_inject_code_into_the_same_state_machine()
    {
        var host = Build().Assembly;

        Assert.Equal(BuildIds.Of(typeof(Ledger), host), BuildIds.Of(typeof(Ledger), host));
        Assert.NotEqual(BuildIds.Of(typeof(Ledger), host), BuildIds.Of(typeof(Ledger), Build().Assembly));
    }

    [Fact]
    public void A_fingerprint_is_a_number_that_messages_can_carry() =>
        Assert.InRange(BuildIds.Of(typeof(Ledger)), 1, ProtoReader.MaxNumber);

    /// <summary>Each call creates an assembly with the same name and version, but another module version id.</summary>
    private static Type Build() => AssemblyBuilder.DefineDynamicAssembly(new AssemblyName("Shop"), AssemblyBuilderAccess.Run)
        .DefineDynamicModule("Shop").DefineType("Orders", TypeAttributes.Public).CreateType();
}
