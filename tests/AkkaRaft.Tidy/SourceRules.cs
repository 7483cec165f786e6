using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace AkkaRaft.Tidy;

/// <summary>Rules for one C# file. Each returns its violations, with their lines.</summary>
internal static partial class SourceRules
{
    /// <summary>Each rule reads all of <c>src</c>, so a text is parsed only once.</summary>
    private static readonly ConcurrentDictionary<string, SyntaxTree> Trees = new();

    public static IEnumerable<string> TopLevelTypes(string text) =>
        from type in Members<BaseTypeDeclarationSyntax>(text)
        where type.Parent is BaseNamespaceDeclarationSyntax
        select type.Identifier.Text;

    /// <summary>Classes that are spread over files. A generated part does not count.</summary>
    public static IEnumerable<string> Partial(string path, string text) =>
        from type in Members<TypeDeclarationSyntax>(text)
        where type.Modifiers.Any(SyntaxKind.PartialKeyword) && !IsGenerated(type) && !type.Members.Any(IsGenerated)
        select $"{path}:{LineOf(type)}: {type.Identifier} is partial";

    /// <summary>Classes whose file has a different name, or that have no summary. Records may stay with their user.</summary>
    public static IEnumerable<string> HardToFind(string path, string text) =>
        from type in Members<ClassDeclarationSyntax>(text)
        where type.Parent is not TypeDeclarationSyntax
        let isInOwnFile = Path.GetFileNameWithoutExtension(path) == type.Identifier.Text
        where !isInOwnFile || !type.GetLeadingTrivia().ToString().Contains("<summary>")
        select $"{path}:{LineOf(type)}: {type.Identifier} needs a file of its name, and a summary";

    /// <summary>Statements such as <c>(a, b) = (x, y)</c>, which do several things at once.</summary>
    public static IEnumerable<string> TupleAssignments(string path, string text) =>
        from assignment in Members<AssignmentExpressionSyntax>(text)
        where assignment is { Left: TupleExpressionSyntax or DeclarationExpressionSyntax, Right: TupleExpressionSyntax }
        select $"{path}:{LineOf(assignment)}: write one assignment per statement";

    /// <summary>Notes of unfinished work.</summary>
    public static IEnumerable<string> Unfinished(string path, string text) =>
        from line in text.Split('\n').Index()
        where UnfinishedPattern().IsMatch(line.Item)
        select $"{path}:{line.Index + 1}: unfinished work; do it, or file an issue: {line.Item.Trim()}";

    /// <summary>The lines that match a regular expression.</summary>
    public static IEnumerable<string> Matching(string path, string text, string pattern) =>
        from line in text.Split('\n').Index()
        where Regex.IsMatch(line.Item, pattern)
        select $"{path}:{line.Index + 1}: {line.Item.Trim()}";

    /// <summary>Ways to sync a file: .NET's calls, which hide a failure, and imports of the operating system's.</summary>
    public static IEnumerable<string> Syncs(string path, string text) => Matching(
        path,
        text,
        @"[fF]lushToDisk|\.Flush\(true\)|WriteThrough|\b(FlushFileBuffers|F_FULLFSYNC)\b|"
        + @"(EntryPoint = ""|extern \w+ )(f?sync|fdatasync|syncfs|msync|sync_file_range|fcntl)\b");

    /// <summary>The names of members that are not public, with where they are declared.</summary>
    public static IEnumerable<(string Name, string Where)> HiddenMembers(string path, string text) =>
        from member in Members<MemberDeclarationSyntax>(text)
        where !member.Modifiers.Any(SyntaxKind.OverrideKeyword) && !IsVisible(member)
        from name in NamesOf(member)
        select (name, $"{path}:{LineOf(member)}");

    private static bool IsGenerated(MemberDeclarationSyntax member) =>
        member.AttributeLists.SelectMany(list => list.Attributes).Any(attribute => $"{attribute.Name}" is "GeneratedRegex" or "Mapper");

    private static bool IsVisible(MemberDeclarationSyntax member) =>
        member.Modifiers.Any(SyntaxKind.PublicKeyword)
            && member.AncestorsAndSelf().OfType<TypeDeclarationSyntax>().All(type => type.Modifiers.Any(SyntaxKind.PublicKeyword));

    private static IEnumerable<string> NamesOf(MemberDeclarationSyntax member) => member switch
    {
        // An explicit interface implementation is called through the interface.
        MethodDeclarationSyntax { ExplicitInterfaceSpecifier: null } method => [method.Identifier.Text],
        PropertyDeclarationSyntax { ExplicitInterfaceSpecifier: null } property => [property.Identifier.Text],
        FieldDeclarationSyntax field => field.Declaration.Variables.Select(variable => variable.Identifier.Text),
        // Callers of extension methods do not name their class.
        BaseTypeDeclarationSyntax type when !type.Modifiers.Any(SyntaxKind.StaticKeyword) => [type.Identifier.Text],
        _ => [],
    };

    private static IEnumerable<T> Members<T>(string text)
        where T : SyntaxNode =>
        Trees.GetOrAdd(text, code => CSharpSyntaxTree.ParseText(code)).GetRoot().DescendantNodes().OfType<T>();

    private static int LineOf(SyntaxNode node) => node.SyntaxTree.GetLineSpan(node.Span).StartLinePosition.Line + 1;

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b")]
    private static partial Regex UnfinishedPattern();
}
