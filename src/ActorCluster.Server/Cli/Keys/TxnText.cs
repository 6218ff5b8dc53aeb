using System.Text.Json;
using System.Text.RegularExpressions;
using ActorCluster.Core.Kv;
using ActorCluster.Kv.Wire;
using Google.Protobuf;
using Relation = ActorCluster.Kv.Wire.Compare.Types.CompareResult;
using Target = ActorCluster.Kv.Wire.Compare.Types.CompareTarget;

namespace ActorCluster.Server.Cli.Keys;

/// <summary>
/// Reads the conditions and operations of a transaction, in etcdctl's notation. Text in double quotes has JSON's escapes.
/// </summary>
internal static partial class TxnText
{
    /// <summary>Reads a condition such as <c>value("a") = "1"</c>.</summary>
    /// <exception cref="FormatException">The text is no condition.</exception>
    public static Compare Condition(string text)
    {
        var parts = ConditionForm().Match(text).Groups;
        if (Words(parts["key"].Value) is not [var key] || Words(parts["given"].Value) is not [var given])
        {
            throw new FormatException(
                $"'{text}' is no condition: write value('KEY') = 'TEXT'; or version, create, mod, lease; or !=, <, >");
        }

        var compare = parts["target"].Value switch
        {
            "value" => new Compare { Target = Target.Value, Value = Bytes(given) },
            "version" => new Compare { Target = Target.Version, Version = Number(given) },
            "create" => new Compare { Target = Target.Create, CreateRevision = Number(given) },
            "mod" => new Compare { Target = Target.Mod, ModRevision = Number(given) },
            _ => new Compare { Target = Target.Lease, Lease = LeaseCommand.ParseId(given) },
        };
        compare.Key = Bytes(key);
        compare.Result = parts["relation"].Value switch
        {
            "!=" => Relation.NotEqual,
            "<" => Relation.Less,
            ">" => Relation.Greater,
            _ => Relation.Equal,
        };
        return compare;
    }

    /// <summary>Reads an operation such as <c>put a 1</c>.</summary>
    /// <exception cref="FormatException">The text is no operation.</exception>
    public static RequestOp Operation(string text) => Words(text) switch
    {
        ["put", var key, var value] => new() { RequestPut = new() { Key = Bytes(key), Value = Bytes(value) } },
        ["put", var key, var value, "--lease", var lease] =>
            new() { RequestPut = new() { Key = Bytes(key), Value = Bytes(value), Lease = LeaseCommand.ParseId(lease) } },
        ["get", var key and not "--prefix"] => new() { RequestRange = new() { Key = Bytes(key) } },
        ["get", var key, "--prefix"] => new() { RequestRange = new() { Key = StartOf(key), RangeEnd = EndOf(key) } },
        ["del", var key and not "--prefix"] => new() { RequestDeleteRange = new() { Key = Bytes(key) } },
        ["del", var key, "--prefix"] => new() { RequestDeleteRange = new() { Key = Bytes(key), RangeEnd = EndOf(key) } },
        _ => throw new FormatException(
            $"'{text}' is no operation: write put KEY VALUE [--lease ID], get KEY [--prefix] or del KEY [--prefix]; quote spaces"),
    };

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static ByteString StartOf(string prefix) => ByteString.CopyFrom(KeyRange.Prefix(Bytes(prefix).Memory).Key.Span);

    private static ByteString EndOf(string prefix) => ByteString.CopyFrom(KeyRange.Prefix(Bytes(prefix).Memory).End.Span);

    private static long Number(string text) =>
        long.TryParse(text, out var number) ? number : throw new FormatException($"'{text}' is no number");

    private static string[] Words(string text) => [.. Word().Matches(text).Select(word => Unquote(word.Value))];

    private static string Unquote(string word)
    {
        try
        {
            return word switch
            {
                ['"', ..] => JsonSerializer.Deserialize<string>(word)!,
                ['\'', .. var inner, '\''] => inner,
                ['\'', ..] => throw new FormatException($"{word} lacks its closing quote"),
                _ => word,
            };
        }
        catch (JsonException)
        {
            throw new FormatException($"{word} lacks its closing quote, or has a wrong escape");
        }
    }

    [GeneratedRegex("""
        "(\\.|[^"\\])*"|'[^']*'|\S+
        """)]
    private static partial Regex Word();

    [GeneratedRegex("""
        ^\s*(?<target>value|version|create|mod|lease)\((?<key>"(\\.|[^"\\])*"|'[^']*'|[^)]+)\)
        \s*(?<relation>==?|!=|<|>)(?![=<>])(?<given>.+)$
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex ConditionForm();
}
