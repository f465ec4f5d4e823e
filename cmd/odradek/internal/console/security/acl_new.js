// Shows the fields of a custom ACL that apply to the selected resource type.

function showFields() {
  const select = document.getElementById("resource");
  if (!(select instanceof HTMLSelectElement)) return;
  document.getElementById("resource-name")?.toggleAttribute("hidden", select.value === "CLUSTER");
  for (const fieldset of document.querySelectorAll("fieldset")) {
    const other = fieldset.dataset.resource !== select.value;
    fieldset.hidden = other;
    fieldset.disabled = other;
  }
}

document.addEventListener("change", showFields);
window.addEventListener("pageshow", showFields);
showFields();
