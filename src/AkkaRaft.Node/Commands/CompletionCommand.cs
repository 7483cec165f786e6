using System.CommandLine;

namespace AkkaRaft.Node.Commands;

/// <summary>The scripts call the hidden <c>complete</c> command, so they never go out of date.</summary>
internal static class CompletionCommand
{
    private const string Bash =
        """
        # bash completion of akkaraft. For each new shell: akkaraft completion bash > /etc/bash_completion.d/akkaraft
        _akkaraft() {
            local IFS=$'\n'
            COMPREPLY=($("${COMP_WORDS[0]}" complete --position "$COMP_POINT" -- "$COMP_LINE" 2>/dev/null))
        }
        complete -o default -F _akkaraft akkaraft
        """;

    private const string Zsh =
        """
        #compdef akkaraft
        # zsh completion of akkaraft. For each new shell: akkaraft completion zsh > a file _akkaraft in a folder of $fpath
        _akkaraft() {
            local -a found
            found=("${(@f)$("${words[1]}" complete --position "$CURSOR" -- "$BUFFER" 2>/dev/null)}")
            compadd -a found || _files
        }
        compdef _akkaraft akkaraft
        """;

    private const string Fish =
        """
        # fish completion of akkaraft. For each new shell: akkaraft completion fish > ~/.config/fish/completions/akkaraft.fish
        complete -c akkaraft -a '(akkaraft complete --position (commandline -C) -- (commandline -p) 2>/dev/null)'
        """;

    private const string PowerShell =
        """
        # PowerShell completion of akkaraft. For each new shell: akkaraft completion pwsh >> $PROFILE
        Register-ArgumentCompleter -Native -CommandName akkaraft -ScriptBlock {
            param($wordToComplete, $commandAst, $cursorPosition)
            akkaraft complete --position $cursorPosition -- "$commandAst" 2>$null |
                ForEach-Object { [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_) }
        }
        """;

    private static readonly string[] Aliases = ["-h", "-?", "/h", "/?"];

    private static readonly Dictionary<string, string> Scripts = new()
    {
        ["bash"] = Bash, ["zsh"] = Zsh, ["fish"] = Fish, ["pwsh"] = PowerShell,
    };

    public static Command Create()
    {
        var shell = new Argument<string>("SHELL") { Description = $"One of {string.Join(", ", Scripts.Keys)}." };
        shell.CompletionSources.Add([.. Scripts.Keys]);
        var command = new Command("completion", "Prints a shell completion script.") { shell };
        command.SetAction(parsed =>
        {
            var name = parsed.GetRequiredValue(shell);
            Console.WriteLine(Scripts.GetValueOrDefault(name)
                ?? throw new NodeException($"'{name}' is not a known shell. Use: {string.Join(", ", Scripts.Keys)}.", ExitCodes.WrongUse));
            return ExitCodes.Success;
        });
        return command;
    }

    public static Command CreateComplete()
    {
        var line = new Argument<string>("LINE") { Description = "The command line." };
        var position = Numbers.Option("--position", "The cursor position (default: end of line).", 0, int.MaxValue);
        var command = new Command("complete", "Prints the completions at the cursor.") { line, position };
        command.Hidden = true;
        command.SetAction(parsed =>
        {
            var text = parsed.GetRequiredValue(line);
            var at = Math.Min(parsed.GetValue(position) ?? text.Length, text.Length);
            foreach (var found in Completions(text[..at]))
            {
                Console.WriteLine(found);
            }

            return ExitCodes.Success;
        });
        return command;
    }

    internal static IEnumerable<string> Completions(string line)
    {
        var word = line[(line.LastIndexOf(' ') + 1)..];
        return CommandLine.Parse(line).GetCompletions(line.Length).Select(found => found.InsertText ?? found.Label)
            .Where(found => found.StartsWith(word, StringComparison.Ordinal) && !Aliases.Contains(found));
    }
}
