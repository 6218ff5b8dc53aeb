using System.Text.RegularExpressions;
using ActorCluster.Core;
using ActorCluster.Core.Records;
using Npgsql;

namespace ActorCluster.Settings;

/// <content>Read models.</content>
internal static partial class NodeSettingsReader
{
    /// <summary>SQLite takes no more.</summary>
    private const int MaxColumns = 2000;
    private const string SqlName = "must be letters, digits and '_', and not begin with a digit";
    private const string EventPath =
        "must be like $.a.b, or one of @offset, @at, @type, @key, @data; with 'each' also @item.a or @index. "
        + "An unusual name is written $['first name'], and a header @headers.name";

    [GeneratedRegex("^[A-Za-z_][A-Za-z0-9_]{0,63}$")]
    private static partial Regex SqlNamePattern();

    /// <summary>Every start checks this, and the first regular expression of a process takes 30 ms.</summary>
    private static bool IsSchema(string text) => text is [>= 'a' and <= 'z', ..] and { Length: <= 40 }
        && !text.StartsWith("pg_", StringComparison.Ordinal) && text.All(c => c is (>= 'a' and <= 'z') or (>= '0' and <= '9') or '_');

    private static List<ReadModelSettings> ReadReadModels(SettingsReader reader)
    {
        var models = new List<ReadModelSettings>();
        foreach (var (name, section) in reader.Sections())
        {
            var model = ReadReadModel(name, section);
            if (model.Table.StartsWith('_') || model.Table.StartsWith("sqlite_", StringComparison.OrdinalIgnoreCase))
            {
                section.Refuse("table", model.Table, "must not begin with '_' or 'sqlite_'; such tables are the database's own");
            }

            if (models.Exists(other => string.Equals(other.Table, model.Table, StringComparison.OrdinalIgnoreCase)))
            {
                section.Refuse("table", model.Table, "must be its own; another read model has it already");
            }

            CheckRules(section, model);
            section.RefuseUnknown();
            models.Add(model);
        }

        return models;
    }

    private static ReadModelSettings ReadReadModel(string name, SettingsReader reader)
    {
        var source = ReadSource(reader);
        var each = reader.Has("each") ? reader.Text("each", "must be the path of a list, like $.items", IsJsonPath) : null;
        var columns = ReadColumns(reader.Section("columns"), hasItems: each is not null);
        var key = ColumnList(string.Join(',', reader.OneOrMore("key")));
        List<string> indexes = [.. reader.OneOrMore("indexes").Select(ColumnList).Distinct()];
        foreach (var (setting, list) in indexes.Select(index => ("indexes", index)).Prepend(("key", key)))
        {
            if (list.Split(',').Except(columns.Select(column => column.Name)).Any())
            {
                reader.Refuse(setting, list.Length == 0 ? null : list, "must be one of the columns, or several of them");
            }
        }

        return new ReadModelSettings(name, source.Name, reader.Text("table", SqlName, SqlNamePattern().IsMatch), key, columns)
        {
            Rules = new TableRules
            {
                Source = source.Kind,
                IsHistory = source.Kind == SourceKind.Keys && reader.Switch("history"),
                Filter = ReadFilter(reader, each is not null),
                Delete = ReadFilterSection(reader, "delete", hasItems: false),
                Each = each,
                ReplacesList = each is not null && reader.Switch("replace-list"),
                Indexes = indexes.Count == 0 ? null : indexes,
            },
        };

        static bool IsJsonPath(string text) => text.StartsWith('$') && ConditionText.IsPath(text);

        static string ColumnList(string text) => string.Join(',', text.Split(',', StringSplitOptions.TrimEntries).Distinct());
    }

    private static ModelSource ReadSource(SettingsReader reader)
    {
        var rule = $"must have 1 to {Names.MaxLength} characters, letters, digits and . - _ : only";
        var named = Array.FindAll(["topic", "keys", "sagas"], reader.Has);
        if (named.Length > 1)
        {
            reader.Refuse(named[1], reader.OptionalText(named[1]), $"cannot stand beside '{named[0]}': a read model has one source");
        }

        return named.FirstOrDefault() switch
        {
            "keys" => new(
                SourceKind.Keys, reader.Text("keys", "must be one prefix", text => !reader.IsList("keys") && !text.Contains('\0'))),
            "sagas" => new(SourceKind.Sagas, reader.Text("sagas", $"{rule}, or be \"*\"", text => text == "*" || IsTopic(text))),
            _ => new(SourceKind.Topic, reader.Text("topic", rule, IsTopic)),
        };
    }

    private static void CheckRules(SettingsReader reader, ReadModelSettings model)
    {
        var keys = model.Columns.Where(column => model.Key.Split(',').Contains(column.Name)).ToList();
        if (keys.Exists(column => column.Rules.Adds || column.Rules.Filter is not null))
        {
            reader.Refuse("key", model.Key, "must not name a sum, a count or a column with a filter");
        }

        if (model.Rules.ReplacesList && keys.TrueForAll(column => ConditionText.IsOfItem(column.Path)))
        {
            reader.Refuse("replace-list", "on", "needs a key column that says whose list it is, such as the ID of an order");
        }

        // A row must belong to one key or saga, or count how many it belongs to. Otherwise a deletion could not be taken back.
        var isOwn = keys.Exists(column => column.Path == "@key" || (column.Path, model.Rules.Source) is ("$.id", SourceKind.Sagas));
        var isTotal = model.Columns.Except(keys).All(column => column.Rules.Adds)
            && model.Columns.Any(column => column is { Path: "", Rules: { Adds: true, Filter: null, Subtract: null } });
        if (model.Rules.IsMirror && !isOwn && !isTotal)
        {
            reader.Refuse("key", model.Key, "must include a column with the path @key in a table of keys or sagas; "
                + "or all other columns must be sums and counts, one of them a plain { count = on }");
        }
    }

    private static bool IsTopic(string name) => Names.Check("topic", name) is null;

    private static List<ReadModelColumn> ReadColumns(SettingsReader reader, bool hasItems)
    {
        var columns = new List<ReadModelColumn>();
        foreach (var (name, section) in reader.SectionsInOrder())
        {
            if (!SqlNamePattern().IsMatch(name))
            {
                reader.Refuse(name, "{ … }", SqlName);
            }

            if (columns.Find(other => string.Equals(other.Name, name, StringComparison.OrdinalIgnoreCase)) is { } same)
            {
                reader.Refuse(name, "{ … }", $"must differ from '{same.Name}' in more than capital letters: SQLite takes both for one column");
            }

            columns.Add(ReadColumn(name, section, hasItems));
            section.RefuseUnknown();
        }

        if (columns.Count > MaxColumns)
        {
            reader.Refuse(columns[MaxColumns].Name, "{ … }", $"is one column too many: a table has at most {MaxColumns}");
        }

        return columns;
    }

    private static ReadModelColumn ReadColumn(string name, SettingsReader reader, bool hasItems)
    {
        var counts = reader.Switch("count");
        var sums = !counts && reader.Has("sum");
        var path = counts ? "" : reader.Text(
            sums ? "sum" : "path", EventPath, text => ConditionText.IsPath(text) && (hasItems || !ConditionText.IsOfItem(text)));
        string[] types = counts ? ["INTEGER"] : sums ? ["INTEGER", "REAL", "DECIMAL"] : ["TEXT", "INTEGER", "REAL", "DECIMAL"];
        var type = counts && !reader.Has("type") ? "INTEGER" : reader.OneOf("type", types);
        return new ReadModelColumn(name, path, type)
        {
            Rules = new ColumnRules(
                counts || sums,
                ReadFilter(reader, hasItems),
                counts || sums ? ReadFilterSection(reader, "subtract", hasItems) : null,
                type == "DECIMAL" ? reader.OptionalInteger("scale", 0, 18) : null),
        };
    }

    private static FilterSettings? ReadFilterSection(SettingsReader reader, string key, bool hasItems) =>
        reader.Section(key, section => ReadFilter(section, hasItems));

    private static FilterSettings? ReadFilter(SettingsReader reader, bool hasItems)
    {
        var filter = new FilterSettings(reader.OneOrMore("types"), reader.OneOrMore("where"));
        foreach (var type in filter.Types.Where(type => type.Contains(',')))
        {
            reader.Refuse("types", type, "must be one type, or a list like [\"a\", \"b\"]; a type with a comma needs a 'where' on @type");
        }

        foreach (var text in filter.Where)
        {
            if (ConditionText.Parse(text) is not { } condition)
            {
                reader.Refuse("where", text, "must be like \"$.total >= 100\" or \"$.country in ('DE', 'AT')\", or a list of such");
            }
            else if (!hasItems && ConditionText.IsOfItem(condition.Path))
            {
                reader.Refuse("where", text, "can speak of an element only with 'each', and not in 'delete'");
            }
        }

        return filter.Types.Count + filter.Where.Count == 0 ? null : filter;
    }

    private static QuerySettings ReadQueries(SettingsReader reader)
    {
        var timeout = reader.Duration("timeout", TimeSpan.Zero, TimeSpan.FromHours(1));
        return new(reader.Integer("max-rows", 1, 1_000_000), timeout > TimeSpan.Zero ? timeout : null);
    }

    private static PostgresSettings? ReadReadModelStore(SettingsReader reader)
    {
        const string Key = "connection-string";
        var database = reader.OneOf("database", "sqlite", "postgresql");
        var text = reader.OptionalText(Key);
        var schema = reader.Text("schema", "must be up to 40 small letters, digits and '_', the first a letter", IsSchema);
        var takeoverAfter = reader.Duration("takeover-after", TimeSpan.FromSeconds(1), TimeSpan.FromHours(1));
        if (database == "postgresql" && (text is null || !IsConnectionString(text)))
        {
            reader.Refuse(Key, text is null ? null : "…", "must be like \"Host=db;Database=shop;Username=shop;Password=…\"");
        }
        else if (database == "sqlite" && text is not null)
        {
            reader.Refuse(Key, "…", "needs database = postgresql");
        }

        reader.RefuseUnknown(showsValues: false);
        return text is null ? null : new PostgresSettings(text, schema, takeoverAfter);
    }

    private static bool IsConnectionString(string text)
    {
        try
        {
            return !string.IsNullOrEmpty(new NpgsqlConnectionStringBuilder(text).Host);
        }
        catch (Exception cause) when (cause is ArgumentException or FormatException or KeyNotFoundException)
        {
            return false; // Its message can quote the password.
        }
    }
}
