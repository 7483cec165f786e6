using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace AkkaRaft.Tidy;

/// <summary>Rules for one C# file. Each returns its violations, with their lines.</summary>
internal static class SourceRules
{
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
        CSharpSyntaxTree.ParseText(text).GetRoot().DescendantNodes().OfType<T>();

    private static int LineOf(SyntaxNode node) => node.SyntaxTree.GetLineSpan(node.Span).StartLinePosition.Line + 1;
}
