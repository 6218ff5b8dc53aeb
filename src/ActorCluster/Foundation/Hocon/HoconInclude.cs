namespace ActorCluster.Hocon;

/// <summary><c>include "name"</c> or <c>include file("name")</c>; either may stand within <c>required(…)</c>.</summary>
/// <param name="Name">As written: relative to the folder of the file that has the include, or a full path.</param>
/// <param name="IsRequired">Whether the file must exist.</param>
/// <param name="Place">The place of the include.</param>
internal sealed record HoconInclude(string Name, bool IsRequired, HoconPlace Place)
{
    private static readonly string[] ForeignKinds = ["url(", "classpath(", "package("];

    /// <summary>Reads an include; null where a key stands instead.</summary>
    public static HoconInclude? TryRead(HoconScanner scanner)
    {
        var place = scanner.Here;
        if (!scanner.TakeWord("include"))
        {
            return null;
        }

        scanner.SkipBlank();
        var isRequired = scanner.Take("required(");
        scanner.SkipBlank();
        if (Array.Exists(ForeignKinds, scanner.Take))
        {
            throw place.Error("only files can be included: include \"other.conf\"");
        }

        var isFile = scanner.Take("file(");
        scanner.SkipBlank();
        if (scanner.Peek() != '"')
        {
            throw scanner.Here.Error(
                "after 'include' comes the name of a file in quotes; a key of this name needs quotes itself: \"include\"");
        }

        var name = scanner.ReadQuoted();
        for (var open = (isRequired ? 1 : 0) + (isFile ? 1 : 0); open > 0; open--)
        {
            scanner.SkipBlank();
            if (!scanner.Take(")"))
            {
                throw scanner.Expected("')' after the name of the included file");
            }
        }

        return name.Contains("://", StringComparison.Ordinal)
            ? throw place.Error($"'{name}' is an address, and only files can be included: include \"other.conf\"")
            : new HoconInclude(name, isRequired, place);
    }
}
