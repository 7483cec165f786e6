using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

internal static class Program
{
    private static int Main(string[] arguments)
    {
        try
        {
            var mutation = CommandLine.Parse(arguments).Run.Mutation;
            return mutation == CoreMutation.None ? Execute(arguments) : new Mutant(mutation).Find(Execute)(arguments);
        }
        catch (ArgumentException wrongUse)
        {
            Console.Error.WriteLine(wrongUse.Message);
            Console.Error.WriteLine(CommandLine.Usage);
            return 2;
        }
    }

    private static int Execute(string[] arguments) => Commands.Execute(CommandLine.Parse(arguments), Console.Out);
}
