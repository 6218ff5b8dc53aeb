using Spectre.Console;
using Spectre.Console.Rendering;

namespace ActorCluster.Server.Terminal;

/// <summary>Tables as every command prints them.</summary>
internal static class Tables
{
    private const int WidthWithoutTerminal = 200;

    /// <summary>Longer texts are wrapped. Every name fits.</summary>
    private const int WidestColumn = 250;

    private const int NarrowestWrappedColumn = 30;

    /// <summary>Padding and border.</summary>
    private const int GapOfColumn = 3;

    /// <summary>Prints a table at least as wide as it needs, also beyond a terminal: a narrower one loses columns or rows.</summary>
    public static void Print(Table table)
    {
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(Stdio.Out),
            Ansi = Stdio.IsOutputTerminal ? AnsiSupport.Detect : AnsiSupport.No,
        });
        var needed = 1 + Enumerable.Range(0, table.Columns.Count).Sum(column => Fit(table, column, console) + GapOfColumn);
        console.Profile.Width = Math.Max(needed, Stdio.IsOutputTerminal ? console.Profile.Width : WidthWithoutTerminal);
        console.Write(table);
    }

    /// <summary>Prints a row of texts for each item. The last column can wrap, so that long texts leave the others room.</summary>
    public static void Print<T>(string[] columns, IEnumerable<T> items, Func<T, IEnumerable<string>> cellsOf, bool wrapsLast = false)
    {
        var table = Of(columns);
        table.Columns[^1].NoWrap = !wrapsLast;
        foreach (var item in items)
        {
            table.AddTexts(cellsOf(item));
        }

        Print(table);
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

    /// <summary>Wraps a column that is too wide, and returns the width that the column needs.</summary>
    private static int Fit(Table table, int index, IAnsiConsole console)
    {
        var (column, options) = (table.Columns[index], RenderOptions.Create(console));
        var widest = table.Rows.Select(row => row[index]).Append(column.Header).Max(cell => cell.Measure(options, int.MaxValue).Max);
        if (!column.NoWrap)
        {
            return Math.Min(widest, NarrowestWrappedColumn);
        }

        if (widest > WidestColumn)
        {
            (column.NoWrap, column.Width) = (false, WidestColumn);
        }

        return Math.Min(widest, WidestColumn);
    }
}
