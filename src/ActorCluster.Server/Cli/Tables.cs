using Spectre.Console;

namespace ActorCluster.Server.Cli;

/// <summary>Tables as every command prints them.</summary>
internal static class Tables
{
    private const int WidthWithoutTerminal = 200;

    /// <summary>Prints a table; into a file or a pipe as wide as it needs.</summary>
    public static void Print(Table table)
    {
        if (Console.IsOutputRedirected)
        {
            AnsiConsole.Profile.Width = WidthWithoutTerminal;
        }

        AnsiConsole.Write(table);
    }

    /// <summary>Adds a row of texts as they are. Spectre.Console takes brackets, which an IPv6 address has, for its markup.</summary>
    public static void AddTexts(this Table table, params IEnumerable<string> texts) => table.AddRow([.. texts.Select(Markup.Escape)]);

    public static Table Of(params string[] columns)
    {
        var table = new Table { Border = TableBorder.Simple };
        foreach (var column in columns)
        {
            table.AddColumn(new TableColumn(Markup.Escape(column)).NoWrap());
        }

        return table;
    }
}
