-- A session of Neovim with the language server: nvim --headless -u NONE -S neovim.lua
local function wait(what, is_done)
  if not vim.wait(60000, is_done, 10) then error("no " .. what) end
end

vim.cmd("edit " .. vim.env.SCRIPT)
local id = vim.lsp.start_client({ name = "agencysh", cmd = { vim.env.PROGRAM, "lsp" }, root_dir = vim.fn.getcwd() })
vim.lsp.buf_attach_client(0, id)
wait("server", function() return vim.lsp.buf_is_attached(0, id) and vim.lsp.get_client_by_id(id).initialized end)

-- position after a part of the text
local function after(part)
  vim.fn.cursor(1, 1)
  vim.fn.search(part, "ceW")
  return vim.lsp.util.make_position_params(0, "utf-16")
end
local function request(method, params)
  return vim.lsp.buf_request_sync(0, method, params, 60000)[id].result
end

wait("errors", function() return #vim.diagnostic.get(0) > 0 end)
local results = { error = vim.diagnostic.get(0)[1].message }
results.completion = {}
for _, item in ipairs(request("textDocument/completion", after("list\\.p"))) do
  table.insert(results.completion, item.label)
end
results.hover = request("textDocument/hover", after("fs::exi")).contents.value
local params = after("let lis")
params.newName = "numbers"
vim.lsp.util.apply_workspace_edit(request("textDocument/rename", params), "utf-16")
params = { textDocument = vim.lsp.util.make_text_document_params(0), options = { tabSize = 4, insertSpaces = true } }
vim.lsp.util.apply_text_edits(request("textDocument/formatting", params), 0, "utf-16")
results.text = table.concat(vim.api.nvim_buf_get_lines(0, 0, -1, true), "\n")
vim.fn.writefile({ vim.json.encode(results) }, vim.env.RESULTS)
vim.cmd("qall!")
